/** The features of a node, one line each. */

import type { Feature } from '../plugin/feature.ts'
import { mirrors } from '../sinks/mirrors/feature.ts'
import { tiles } from '../sinks/tiles/feature.ts'
import { cloudtrail } from '../sources/cloudtrail/feature.ts'
import { collector } from '../sources/collector/feature.ts'
import { postgres } from '../sources/postgres/feature.ts'
import { webhooks } from '../sources/webhooks/feature.ts'
import { alerts } from './alerts/feature.ts'
import { completeness } from './completeness/feature.ts'
import { counts } from './counts/feature.ts'
import { dashboard } from './dashboard/feature.ts'
import { jobs } from './jobs/feature.ts'
import { login } from './login/feature.ts'
import { qkd } from './qkd/feature.ts'
import { quantum } from './quantum/feature.ts'
import { retention } from './retention/feature.ts'
import { sensitive } from './sensitive/feature.ts'
import { timestamps } from './timestamps/feature.ts'
import { tracing } from './tracing/feature.ts'
import { vault } from './vault/feature.ts'
import { witness } from './witness/feature.ts'

export const FEATURES: readonly Feature[] = [
  qkd,
  tiles,
  witness,
  timestamps,
  alerts,
  sensitive,
  completeness,
  retention,
  login,
  jobs,
  webhooks,
  cloudtrail,
  collector,
  postgres,
  quantum,
  mirrors,
  vault,
  tracing,
  counts,
  dashboard,
]
