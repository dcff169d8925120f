import prettyBytes from "pretty-bytes";

/** Formats bytes in decimal units, as providers and registries do: `0 B`, `940 kB`, `19.3 MB`, `2.1 GB`. */
export function byteText(bytes: number): string {
  return prettyBytes(Math.round(bytes));
}

/** The number of megabytes, without the unit. */
export function formatMegabytes(bytes: number, decimals = 0): string {
  return (bytes / 1e6).toFixed(decimals);
}
