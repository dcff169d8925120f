/** Formats bytes in decimal units, as providers and registries do: `0 B`, `940 kB`, `19.3 MB`, `2.10 GB`. */
export function byteText(bytes: number): string {
  const units = ["B", "kB", "MB", "GB", "TB"];
  const rounded = Number(bytes.toPrecision(3));
  const power = Math.min(rounded < 1_000 ? 0 : Math.floor(Math.log10(rounded) / 3), units.length - 1);
  const value = rounded / 1_000 ** power;
  return `${power === 0 || value >= 100 ? value.toFixed(0) : value.toPrecision(3)} ${units[power]}`;
}

/** The number of megabytes, without the unit. */
export function formatMegabytes(bytes: number, decimals = 0): string {
  return (bytes / 1e6).toFixed(decimals);
}
