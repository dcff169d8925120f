/** MQTT topic filters (3.1.1 §4.7): `+` stands for one level, `#` for all that follow. */

const filterLengthMax = 1_024;

/** Splits a filter into levels. Undefined if it is invalid, or starts with `$`, as shared subscriptions do. */
export function parseTopicFilter(text: string): readonly string[] | undefined {
  if (text === "" || text.length > filterLengthMax || text.startsWith("$") || text.includes("\0")) return undefined;
  const levels = text.split("/");
  const isWellFormed = levels.every((level, index) => {
    if (level === "#") return index === levels.length - 1;
    return level === "+" || !/[+#]/.test(level);
  });
  return isWellFormed ? levels : undefined;
}

/** Whether at least one topic matches both the filter and the pattern. `+` in `pattern` matches any level. */
export function filtersOverlap(filter: readonly string[], pattern: readonly string[]): boolean {
  for (const [index, level] of filter.entries()) {
    // `a/#` also matches `a`.
    if (level === "#") return index <= pattern.length;
    const other = pattern[index];
    if (other === undefined) return false;
    if (level !== "+" && other !== "+" && level !== other) return false;
  }
  return filter.length === pattern.length;
}
