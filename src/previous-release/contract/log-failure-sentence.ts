/** A voter of 0.9.0 ends a failed log with this sentence, also for a program. */
export function findFailureSentence(line: string): string | undefined {
  return /^error: the log ends here: (.*)$/.exec(line)?.[1];
}
