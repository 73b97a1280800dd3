/**
 * The CPU time that `work` takes on this thread, in milliseconds. Tests use it to catch quadratic work: unlike elapsed
 * time, it does not grow when other processes are busy.
 */
export function cpuMsOf(work: () => void): number {
  const before = process.threadCpuUsage()
  work()
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / 1_000
}
