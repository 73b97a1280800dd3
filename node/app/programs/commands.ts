/** The commands of `qat`, including those of sources, sinks and features. cli/spellings.ts has their old names. */
import type { CommandTable } from '../../cli/command-table.ts'

export const COMMANDS: CommandTable = {
  'Record and read:': {
    log: {
      summary: 'record an event',
      load: async () => (await import('../../cli/commands/log.ts')).addLogCommand,
    },
    run: {
      summary: 'run a command, and record its start and end',
      load: async () => (await import('../../cli/commands/run.ts')).addRunCommand,
    },
    attest: {
      summary: 'record attestations: in-toto, SLSA, DSSE, Sigstore',
      load: async () => (await import('../../cli/commands/attest.ts')).addAttestCommand,
    },
    get: {
      summary: 'show one entry',
      load: async () => (await import('../../cli/commands/get.ts')).addGetCommand,
    },
    query: {
      summary: 'list entries',
      load: async () => (await import('../../cli/commands/query.ts')).addQueryCommand,
    },
    watch: {
      summary: 'print new entries as they are recorded',
      load: async () => (await import('../../cli/commands/watch.ts')).addWatchCommand,
    },
    agent: {
      summary: 'manage the spool and the Git hooks of this machine',
      members: {
        spool: async () => (await import('../../cli/commands/spool.ts')).addSpoolCommand,
        hooks: async () => (await import('../../cli/commands/hooks.ts')).addHooksCommand,
      },
      examples: ['qat agent spool status', 'qat agent hooks install'],
    },
    source: {
      summary: 'check webhooks, CloudTrail and logs; run a webhook gateway',
      members: {
        preview: async () => (await import('../commands/source-preview.ts')).addPreviewCommand,
        webhooks: async () =>
          (await import('../../sources/webhooks/commands/webhooks.ts')).addWebhooksCommand,
        gateway: async () => (await import('../../sources/webhooks/commands/gateway.ts')).addGatewayCommand,
        cloudtrail: async () =>
          (await import('../../sources/cloudtrail/commands/cloudtrail.ts')).addCloudtrailCommand,
        collector: async () =>
          (await import('../../sources/collector/commands/collector.ts')).addCollectorCommand,
      },
      examples: ['qat source webhooks status', 'qat source cloudtrail verify'],
    },
    quantum: {
      summary: 'record and show quantum circuits, jobs and qubits',
      members: {
        circuit: async () => (await import('../../features/quantum/commands/circuit.ts')).addCircuitCommand,
        job: async () => (await import('../../features/quantum/commands/job.ts')).addJobCommand,
        qubits: async () => (await import('../../features/quantum/commands/qubits.ts')).addQubitsCommand,
      },
      examples: ['qat quantum circuit show bell.qasm', 'qat quantum qubits ibm_fez'],
    },
  },
  'Prove and decide:': {
    prove: {
      summary: 'write the proof of one or more entries',
      load: async () => (await import('../../cli/commands/prove.ts')).addProveCommand,
    },
    verify: {
      summary: 'verify proofs offline',
      load: async () => (await import('../../cli/commands/verify.ts')).addVerifyCommand,
    },
    audit: {
      summary: 'verify a whole ledger',
      load: async () => (await import('../../cli/commands/audit.ts')).addAuditCommand,
    },
    policy: {
      summary: 'pin and update trust policies',
      load: async () => (await import('../../cli/commands/policy.ts')).addPolicyCommand,
    },
    report: {
      summary: 'write an audit report: SOC 2, ISO 27001, GDPR and others',
      load: async () => (await import('../../features/reports/commands/report.ts')).addReportCommand,
    },
    scan: {
      summary: 'compare vulnerability scans',
      load: async () => (await import('../../features/scans/commands/scan.ts')).addScanCommand,
    },
    gate: {
      summary: 'decide from the ledger whether a release may proceed',
      load: async () => (await import('../../features/gate/commands/gate.ts')).addGateCommand,
    },
    permit: {
      summary: 'issue and use one-time permits for deployments',
      load: async () => (await import('../../features/gate/commands/permit.ts')).addPermitCommand,
    },
    export: {
      summary: 'mirror the ledger to files, databases and streams',
      load: async () => (await import('../../sinks/tiles/commands/export.ts')).addExportCommand,
      members: {
        mirror: async () => (await import('../../sinks/mirrors/commands/mirror.ts')).addMirrorCommand,
      },
    },
    witness: {
      summary: 'run a witness that cosigns checkpoints',
      load: async () => (await import('../../features/witness/commands/witness.ts')).addWitnessCommand,
    },
  },
  'Operate:': {
    devnet: {
      summary: 'run a complete ledger on this machine',
      load: async () => (await import('../commands/devnet.ts')).addDevnetCommand,
    },
    start: {
      summary: 'run one node',
      load: async () => (await import('../commands/start.ts')).addStartCommand,
    },
    status: {
      summary: 'show the nodes of the cluster',
      load: async () => (await import('../../cli/commands/status.ts')).addStatusCommand,
    },
    alerts: {
      summary: 'list and acknowledge alerts; show and test their rules',
      load: async () => (await import('../../features/alerts/commands/alerts.ts')).addAlertsCommand,
    },
    node: {
      summary: 'configure, back up, restore, repair and upgrade a node',
      members: {
        config: async () => (await import('../commands/config.ts')).addConfigCommand,
        reload: async () => (await import('../../cli/commands/reload.ts')).addReloadCommand,
        fill: async () => (await import('../../cli/commands/fill.ts')).addFillCommand,
        join: async () => (await import('../../cli/commands/join.ts')).addJoinCommand,
        rotate: async () => (await import('../../cli/commands/rotate.ts')).addRotateCommand,
        backup: async () => (await import('../../cli/commands/backup.ts')).addBackupCommand,
        restore: async () => (await import('../../cli/commands/restore.ts')).addRestoreCommand,
        fsck: async () => (await import('../../cli/commands/fsck.ts')).addFsckCommand,
        selftest: async () => (await import('../../cli/commands/selftest.ts')).addSelftestCommand,
        upgrade: async () => (await import('../../cli/commands/upgrade.ts')).addUpgradeCommand,
      },
      examples: ['qat node config check --dir ledger/alpha', 'qat node backup --out ledger.backup'],
    },
    ledger: {
      summary: 'create a ledger, change its members, and follow it',
      members: {
        init: async () => (await import('../commands/init.ts')).addInitCommand,
        ceremony: async () => (await import('../commands/ceremony.ts')).addCeremonyCommand,
        member: async () => (await import('../../cli/commands/member.ts')).addMemberCommand,
        follow: async () => (await import('../../cli/commands/follow.ts')).addFollowCommand,
        checkpoint: async () => (await import('../../cli/commands/checkpoint.ts')).addCheckpointCommand,
        evidence: async () => (await import('../../cli/commands/evidence.ts')).addEvidenceCommand,
        cbom: async () => (await import('../commands/cbom.ts')).addCbomCommand,
      },
      examples: [
        'qat ledger init --dir ledger --ledger audit.example/payments --nodes 4',
        'qat ledger member list',
      ],
    },
    keys: {
      summary: 'generate, list and encrypt keys',
      load: async () => (await import('../commands/keys.ts')).addKeysCommand,
      members: {
        generate: async () => (await import('../commands/keygen.ts')).addKeygenCommand,
      },
    },
    auth: {
      summary: 'log in and out; manage the tokens of a node',
      members: {
        login: async () => (await import('../../features/login/commands/login.ts')).addLoginCommands,
        logout: async () => (await import('../../features/login/commands/login.ts')).addLoginCommands,
        token: async () => (await import('../../cli/commands/token.ts')).addTokenCommand,
      },
      examples: ['qat auth login --rpc https://audit.example', 'qat auth token list --dir ledger/alpha'],
    },
    privacy: {
      summary: 'decrypt and erase encrypted fields; manage retention',
      members: {
        vault: async () => (await import('../../features/vault/commands/vault.ts')).addVaultCommand,
        open: async () => (await import('../../features/vault/commands/open.ts')).addOpenCommand,
        erase: async () => (await import('../../features/vault/commands/erase.ts')).addEraseCommand,
        retention: async () =>
          (await import('../../features/retention/commands/retention.ts')).addRetentionCommand,
        sensitive: async () =>
          (await import('../../features/sensitive/commands/sensitive.ts')).addSensitiveCommand,
      },
      examples: ['qat privacy vault show', 'qat privacy retention status'],
    },
    qkd: {
      summary: 'show QKD links; run a simulated key management entity',
      load: async () => (await import('../../features/qkd/commands/qkd.ts')).addQkdCommand,
      members: {
        kme: async () => (await import('../../features/qkd/commands/kme.ts')).addKmeCommand,
      },
    },
    completion: {
      summary: 'print the completion script for bash, zsh or fish',
      load: async () => {
        const { addCompletionCommand } = await import('../../cli/commands/completion.ts')
        return (program) => addCompletionCommand(program, COMMANDS)
      },
    },
  },
}
