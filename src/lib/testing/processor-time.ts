/** Runs `work`, and returns the processor time that it took. Unlike wall time, that hardly grows on a busy machine. */
export function measureProcessorMs(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}
