/** Parses the ranges of the LAN from which Services get addresses: `192.168.1.240-192.168.1.250`, `192.168.1.96/28`. */
import { formatAddress, parseAddress, parsePrefix } from "#lib/ipv4.ts";

/** A range of IPv4 addresses, including `first` and `last`. */
export interface AddressRange {
  readonly first: number;
  readonly last: number;
}

const sizeMax = 2 ** 16;

/** Parses ranges separated by commas or white space. Returns an error message if the text is invalid. */
export function parseRanges(text: string): readonly AddressRange[] | string {
  const ranges: AddressRange[] = [];
  for (const part of text.replace(/\s*-\s*/g, "-").split(/[\s,]+/)) {
    if (part === "") continue;
    const range = parseRange(part);
    if (range === undefined)
      return `"${part}" is not a range of IPv4 addresses, such as 192.168.1.240-192.168.1.250 or 192.168.1.96/28`;
    if (range.last - range.first >= sizeMax) return `"${part}" has more than ${sizeMax} addresses`;
    ranges.push(range);
  }
  return ranges;
}

function parseRange(text: string): AddressRange | undefined {
  if (text.includes("/")) {
    const prefix = parsePrefix(text);
    return prefix === undefined ? undefined : { first: prefix.base, last: prefix.base + 2 ** (32 - prefix.bits) - 1 };
  }
  const [first, last, ...more] = text.split("-").map(parseAddress);
  if (first === undefined || more.length > 0 || (text.includes("-") && last === undefined)) return undefined;
  return (last ?? first) < first ? undefined : { first, last: last ?? first };
}

export function includesAddress(ranges: readonly AddressRange[], address: number): boolean {
  return ranges.some(({ first, last }) => address >= first && address <= last);
}

export function formatRanges(ranges: readonly AddressRange[]): string {
  return ranges
    .map(({ first, last }) =>
      first === last ? formatAddress(first) : `${formatAddress(first)}-${formatAddress(last)}`,
    )
    .join(", ");
}
