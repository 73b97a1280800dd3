/** `qat gate`: asks the ledger whether something may be released, and records the answer. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { hostName, oidcOption, timeoutOption, wholeNumber, withMainOptions } from '../../../cli/options.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { addExceptionCommand, shortText } from './exception.ts'
import { type AskOptions, addLogOptions, answerByExit, type CoverageOptions } from './options.ts'
import type { ReconcileOptions } from './reconcile.ts'
import type { ServeOptions } from './serve.ts'
import type { SnapshotOptions } from './snapshot.ts'

const EXAMPLES = `
Examples:
  qat gate --rules gate.yaml                  # in a pipeline: its commit
  qat gate --subject acme/web@1.2 --artifact dist/web.tgz
  qat gate --explain                          # why it passes or not
  qat gate coverage                           # missing evidence, by subject

The gate rules in gate.yaml list the evidence that each workload needs:

  workloads:
    - name: service
      subjects: ['acme/*']
      needs:
        - { phase: code, evidence: approval, people: 2, notBy: edit }
        - { phase: build, evidence: provenance statement }
        - { phase: test, evidence: successful test }
        - { phase: test, evidence: security scan, withinDays: 7,
            findings: { critical: 0 } }

The decision is based on entries that were verified against the trust policy.
The node cannot omit any, because the request is recorded first and must be
among them. The decision is also recorded, with the entries that it relies on.

The exit code is 0 if the release may proceed, and 1 if evidence is missing. Any
other code means that there is no decision, so do not release. See
docs/guides/gate.md, and docs/guides/exceptions.md for exceptions, emergency
releases and "mode: warn", which records a refusal but exits with 0.
`

export function addGateCommand(program: Command): void {
  const gate = program
    .command('gate')
    .description('decide from the ledger whether a release may proceed')
    .option('--subject <name>', 'what is to be released (default: repository and commit)')
    .option(
      '--commit <sha>',
      "the Git commit that the evidence is about (default: the pipeline's commit)",
      commit,
    )
    .option(
      '--artifact <file>',
      'the artifact that the evidence is about: a file, or sha256:DIGEST; after an image index, repeat it for each manifest',
      (value: string, earlier: string[] = []) => [...earlier, value],
    )
    .option('--explain', 'show the chain from the artifact to its reviews, and where it breaks')
    .option(
      '--emergency <reason>',
      'release without the missing evidence, if the rules allow it; somebody must approve it afterwards',
      shortText,
    )
  withRules(gate)
    .option('--key <file>', 'private key that signs the request and the decision, instead of the node')
    .addOption(oidcOption())
    .addOption(timeoutOption(30))
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => {
      const { ask } = await import('./ask.ts')
      await answerByExit(() => ask(optionsOf<AskOptions>(command)))
    })
  const coverage = gate
    .command('coverage')
    .description('show which evidence is missing, by subject and phase')
  withRules(withMainOptions(coverage, program))
    .option(
      '--days <number>',
      'how far back to look (default: as far as the gate rules do)',
      wholeNumber(1, 3_650),
    )
    .addHelpText('after', '\nExamples:\n  qat gate coverage --rules gate.yaml --days 90\n')
    .action(async (_options, command: Command) => {
      const { showCoverage } = await import('./coverage.ts')
      await showCoverage(optionsOf<CoverageOptions>(command))
    })
  addExceptionCommand(gate, program)
  addReconcileCommand(gate, program)
  addServeCommand(gate, program)
  addSnapshotCommand(gate, program)
}

const RECONCILE_EXAMPLES = `
Examples:
  git fetch && qat gate reconcile --branch main
  qat gate reconcile --branch main --since v1.2

Run it in a full clone. It compares the branch, as last fetched from origin,
with the recorded pushes and merges, and records each unreported commit once.

The exit code is 0 if all commits were reported, and 1 if not. Any other code
means that there is no result. See docs/guides/reconciliation.md.
`

function addReconcileCommand(gate: Command, program: Command): void {
  const reconcile = gate
    .command('reconcile')
    .description('find commits without a recorded push or merge')
    .option('--branch <name>', 'the branch to compare (default: the default branch of origin)')
    .option(
      '--repository <name>',
      "its name or source in the forge's events; repeat it for former names (default: from the URL of origin)",
      (value: string, earlier: string[] = []) => [...earlier, value],
    )
    .option(
      '--since <commit>',
      'compare only later commits (default: since the ledger first heard of the branch)',
    )
    .option(
      '--reporter <pattern>',
      "whose pushes and merges count; repeatable (default: the nodes' webhooks)",
      (value: string, earlier: string[] = []) => [...earlier, value],
    )
    .option('--grace <seconds>', 'how long to wait for late deliveries', wholeNumber(0, 3_600), 10)
    .option('--source <uri>', 'source of the recorded events (default: the pipeline or clone)')
  addLogOptions(withMainOptions(reconcile, program))
    .option('--key <file>', 'private key that signs the comparison, instead of the node')
    .addOption(oidcOption())
    .addOption(timeoutOption(30))
    .addHelpText('after', RECONCILE_EXAMPLES)
    .action(async (_options, command: Command) => {
      const { reconcileBranch } = await import('./reconcile.ts')
      await answerByExit(() => reconcileBranch(command.optsWithGlobals<ReconcileOptions>()))
    })
}

const SERVE_EXAMPLES = `
Examples:
  qat gate serve --rules admission.yaml --source https://k8s.example \\
    --tls-cert tls.crt --tls-key tls.key

The command runs an admission webhook. Each image name, without tag and digest,
is a subject of the gate rules. The manifests in integrations/kubernetes deploy
it. See docs/integrations/kubernetes.md.

The gate reloads its rules while it runs. If the file is invalid, the last valid
rules stay in effect.
`

function addServeCommand(gate: Command, program: Command): void {
  const serve = gate.command('serve').description('decide which images may run in a Kubernetes cluster')
  withRules(withMainOptions(serve, program))
    .requiredOption('--source <uri>', 'name of the cluster; the same for all replicas')
    .requiredOption('--tls-cert <file>', 'TLS certificate; reloaded when it is renewed')
    .requiredOption('--tls-key <file>', 'private key of the TLS certificate')
    .option('--client-ca <file>', 'accept requests only from clients with a certificate from this CA')
    .option('--key <file>', 'private key that signs requests and decisions, instead of the node')
    .option('--host <address>', 'address to listen on', hostName, '127.0.0.1')
    .option('--port <number>', 'port to listen on', wholeNumber(0, 65_535), 8443)
    .addOption(new Option('--log-level <level>', 'lowest level to log').default('info'))
    .addHelpText('after', SERVE_EXAMPLES)
    .action(async (_options, command: Command) => {
      const { serve } = await import('./serve.ts')
      await serve(optionsOf<ServeOptions>(command))
    })
}

const SNAPSHOT_EXAMPLES = `
Examples:
  kubectl get pods -A -o json | qat gate snapshot --environment production \\
    --rules admission.yaml --ignore "kube-system/*" -
  qat gate snapshot --environment production images.txt

Each line of a list is NAME@sha256:DIGEST, or a name and a digest. Each image is
judged as by "qat gate serve", so its name is a subject of the gate rules.

The exit code is 0 if all images have a pass, and 1 if not. Any other code means
that there is no result. See docs/integrations/kubernetes.md.
`

function addSnapshotCommand(gate: Command, program: Command): void {
  const snapshot = gate
    .command('snapshot')
    .description('record what runs, and find images without a pass')
    .argument('<file>', 'a list of pods, or of names and digests; "-" for standard input')
    .requiredOption('--environment <name>', 'where they run; use one name for each cluster')
    .option(
      '--ignore <pattern>',
      'record images that match NAMESPACE/NAME without judging them; repeatable',
      (value: string, earlier: string[] = []) => [...earlier, value],
    )
    .option('--source <uri>', 'name of the cluster, as for "qat gate serve" (default: /environments/NAME)')
  withRules(withMainOptions(snapshot, program))
    .option('--key <file>', 'private key that signs the snapshot, instead of the node')
    .addOption(oidcOption())
    .addOption(timeoutOption(30))
    .addHelpText('after', SNAPSHOT_EXAMPLES)
    .action(async (file: string, _options, command: Command) => {
      const { snapshot } = await import('./snapshot.ts')
      await answerByExit(() => snapshot(file, optionsOf<SnapshotOptions>(command)))
    })
}

/** With a short one, the question would be about the commit of the pipeline. */
function commit(value: string): string {
  if (/^[0-9a-f]{40}([0-9a-f]{24})?$/.test(value)) return value
  throw new InvalidArgumentError('Give all 40 or 64 hex digits: git rev-parse HEAD')
}

function withRules(command: Command): Command {
  return addLogOptions(
    command
      .option('--rules <file>', 'the gate rules (default: "gate.yaml")')
      .option('--trusted-root <file>', "Sigstore's trusted root, if the rules name the identity of a signer")
      .addOption(new Option('--policy <file>', 'the old name of --rules').default('gate.yaml').hideHelp()),
  )
}

/** The options, with the file of rules in `policy` under either name. */
function optionsOf<T extends { readonly policy: string }>(command: Command): T {
  const { rules, ...options } = command.optsWithGlobals<{ readonly rules?: string }>()
  if (rules === undefined) return options as T
  if (command.getOptionValueSourceWithGlobals('policy') === 'cli') {
    const message = 'Here --policy is the old name of --rules. Give the trust policy with --ledger-policy.'
    throw new OperationError('usage', message)
  }
  return { ...options, policy: rules } as T
}
