#!/usr/bin/env node
/** The command `qat`. In the repository it runs the TypeScript source; a published package has only `dist`. */
import { launch } from './launch.js'
import { tuneModuleLoading } from './module-loading.js'
import { IS_CHECKOUT } from './node-version.js'

launch(process.argv.slice(1), () => {
  tuneModuleLoading()
  import(IS_CHECKOUT ? '../app/programs/qat.ts' : '../../dist/node/app/programs/qat.js')
    .then(({ main }) => main(process.argv.slice(2)))
    .catch(brokenInstallation)
})

/** Reports a module that is missing or cannot be loaded; `main` reports all other errors. */
function brokenInstallation(error) {
  if (process.env.QAT_DEBUG === '1') process.stderr.write(`${error.stack}\n`)
  const [reason] = String(error.message).split('\n')
  const remedy = IS_CHECKOUT
    ? 'Run "npm ci" in the checkout.'
    : 'Uninstall it, and install the file that "npm pack" makes in a clone. A git URL works only if npm may run scripts.'
  process.stderr.write(`qat: This installation is broken: ${reason}. ${remedy}\n`)
  process.exitCode = 70
}
