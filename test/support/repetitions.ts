interface Counts {
  /** In `scripts/test`. */
  readonly usual: number;
  /** In `scripts/test --long`. */
  readonly long: number;
  /** An environment variable that overrides both. */
  readonly variable?: string;
}

/** How often a test repeats its story: more seeds, cuts or rounds find more, and take longer. */
export function repetitions({ usual, long, variable }: Counts, env = process.env): number {
  const asked = variable === undefined ? undefined : env[variable];
  if (asked === undefined || asked === "") return env["BRAMBLE_TEST_LONG"] === "1" ? long : usual;
  if (!/^\d+$/.test(asked)) throw new Error(`${variable}='${asked}' is not a whole number`);
  return Number(asked);
}
