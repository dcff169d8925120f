const unitMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Parses `30s`, `5m`, `1h30m` or `7d` to milliseconds. Undefined for other texts. */
export function parseDurationMs(text: string): number | undefined {
  if (!/^(\d{1,6}[smhd]){1,4}$/.test(text)) return undefined;
  return text
    .matchAll(/(\d+)(\D)/g)
    .reduce((sumMs, [, count, unit = ""]) => sumMs + Number(count) * (unitMs[unit] ?? 0), 0);
}

const unitSeconds = [
  ["day", 86_400],
  ["hour", 3_600],
  ["minute", 60],
] as const;

/** Formats a duration in the largest unit of which it has at least two, such as `90 minutes` or `3 days`. */
export function formatDuration(ms: number, round: (count: number) => number = Math.round): string {
  const seconds = Math.max(1, round(ms / 1000));
  const [unit, size] = unitSeconds.find(([, each]) => seconds >= 2 * each) ?? ["second", 1];
  return seconds === 1 ? "1 second" : `${round(seconds / size)} ${unit}s`;
}

/** What is not known about a span of time. Its start and its end are the latest that are possible. */
export interface Doubts {
  readonly mayHaveBegunEarlier?: boolean | undefined;
  readonly mayHaveEndedEarlier?: boolean | undefined;
}

/** Formats the length of such a span, such as `at least 3 minutes` or `an unknown time`. */
export function formatSpan(ms: number, { mayHaveBegunEarlier, mayHaveEndedEarlier }: Doubts): string {
  if (mayHaveBegunEarlier)
    return mayHaveEndedEarlier ? "an unknown time" : `at least ${formatDuration(ms, Math.floor)}`;
  return mayHaveEndedEarlier ? `at most ${formatDuration(ms, Math.ceil)}` : formatDuration(ms);
}
