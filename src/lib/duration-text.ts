const unitMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Parses `30s`, `5m`, `1h30m` or `7d` to milliseconds. Undefined for other texts. */
export function parseDurationMs(text: string): number | undefined {
  if (!/^(\d{1,6}[smhd]){1,4}$/.test(text)) return undefined;
  return text
    .matchAll(/(\d+)(\D)/g)
    .reduce((sumMs, [, count, unit = ""]) => sumMs + Number(count) * (unitMs[unit] ?? 0), 0);
}
