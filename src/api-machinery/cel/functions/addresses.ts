/** IP addresses and ranges in expressions: `cidr("10.0.0.0/8").containsIP("10.1.2.3")`. */
import type { Environment } from "@marcbachmann/cel-js";

const sync = { async: false } as const;
const addressName = "net.IP";
const rangeName = "net.CIDR";

class CelAddress {
  readonly family: 4 | 6;
  readonly bits: bigint;

  constructor(family: 4 | 6, bits: bigint) {
    this.family = family;
    this.bits = bits;
  }

  toString(): string {
    const { family, bits } = this;
    const groups = (count: number, width: bigint) =>
      Array.from({ length: count }, (_, at) => (bits >> (BigInt(count - 1 - at) * width)) & ((1n << width) - 1n));
    if (family === 4) return groups(4, 8n).join(".");
    // `URL` converts an IPv6 address to its canonical form.
    return new URL(
      `http://[${groups(8, 16n)
        .map((group) => group.toString(16))
        .join(":")}]`,
    ).hostname.slice(1, -1);
  }
}

class CelRange {
  readonly address: CelAddress;
  readonly length: number;

  constructor(address: CelAddress, length: number) {
    this.address = address;
    this.length = length;
  }

  toString(): string {
    return `${this.address}/${this.length}`;
  }
}

export function addAddressFunctions(environment: Environment): void {
  const add = (signature: string, handler: (...values: never[]) => unknown) =>
    environment.registerFunction(
      signature.replaceAll("IP_", addressName).replaceAll("CIDR_", rangeName),
      handler,
      sync,
    );
  const known = (text: string) => {
    const address = parseAddress(text);
    if (address === undefined)
      throw new Error(`IP Address ${JSON.stringify(text)} parse error during conversion from string`);
    return address;
  };
  const knownRange = (text: string) => {
    const range = parseRange(text);
    if (range === undefined)
      throw new Error(`network address parse error during conversion from string: ${JSON.stringify(text)}`);
    return range;
  };
  environment.registerType(addressName, CelAddress).registerType(rangeName, CelRange);
  environment.registerOperator(
    `${addressName} == ${addressName}`,
    (one: CelAddress, other: CelAddress) => `${one}` === `${other}`,
  );
  environment.registerOperator(
    `${rangeName} == ${rangeName}`,
    (one: CelRange, other: CelRange) => `${one}` === `${other}`,
  );
  add("ip(string): IP_", known);
  add("isIP(string): bool", (text: string) => parseAddress(text) !== undefined);
  add("string(IP_): string", String);
  add("IP_.family(): int", ({ family }: CelAddress) => BigInt(family));
  add("IP_.isUnspecified(): bool", ({ bits }: CelAddress) => bits === 0n);
  const isWithin = (...ranges: string[]) => {
    const parsed = ranges.map(knownRange);
    return (address: CelAddress) => parsed.some((range) => contains(range, address));
  };
  const isLoopback = isWithin("127.0.0.0/8", "::1/128");
  const isMulticast = isWithin("224.0.0.0/4", "ff00::/8");
  const isLinkLocal = isWithin("169.254.0.0/16", "fe80::/10");
  const isNowhere = isWithin("255.255.255.255/32", "0.0.0.0/32", "::/128");
  add("IP_.isLoopback(): bool", isLoopback);
  add("IP_.isLinkLocalMulticast(): bool", isWithin("224.0.0.0/24", "ff02::/16"));
  add("IP_.isLinkLocalUnicast(): bool", isLinkLocal);
  add(
    "IP_.isGlobalUnicast(): bool",
    (address: CelAddress) => ![isLoopback, isMulticast, isLinkLocal, isNowhere].some((holds) => holds(address)),
  );
  add("cidr(string): CIDR_", knownRange);
  add("isCIDR(string): bool", (text: string) => parseRange(text) !== undefined);
  add("string(CIDR_): string", String);
  add("CIDR_.ip(): IP_", ({ address }: CelRange) => address);
  add("CIDR_.prefixLength(): int", ({ length }: CelRange) => BigInt(length));
  add("CIDR_.masked(): CIDR_", clearHostBits);
  add("CIDR_.containsIP(IP_): bool", contains);
  add("CIDR_.containsIP(string): bool", (range: CelRange, text: string) => contains(range, known(text)));
  const covers = (range: CelRange, other: CelRange) => other.length >= range.length && contains(range, other.address);
  add("CIDR_.containsCIDR(CIDR_): bool", covers);
  add("CIDR_.containsCIDR(string): bool", (range: CelRange, text: string) => covers(range, knownRange(text)));
}

function parseAddress(text: string): CelAddress | undefined {
  const decimal = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/u.exec(text)?.slice(1);
  if (decimal !== undefined) {
    const isValid = decimal.every((part) => Number(part) <= 255 && String(Number(part)) === part);
    return isValid
      ? new CelAddress(
          4,
          decimal.reduce((bits, part) => (bits << 8n) | BigInt(part), 0n),
        )
      : undefined;
  }
  if (!/^[0-9a-f:]+$/iu.test(text) || !URL.canParse(`http://[${text}]`)) return undefined;
  const [head = "", tail] = text.split("::");
  const groupsOf = (part: string) => (part === "" ? [] : part.split(":"));
  const before = groupsOf(head);
  const after = groupsOf(tail ?? "");
  const missing = Array.from({ length: 8 - before.length - after.length }, () => "0");
  const groups = [...before, ...missing, ...after];
  return new CelAddress(
    6,
    groups.reduce((bits, group) => (bits << 16n) | BigInt(`0x${group}`), 0n),
  );
}

function parseRange(text: string): CelRange | undefined {
  const [, address = "", length = ""] = /^([^/]+)\/(\d{1,3})$/u.exec(text) ?? [];
  const parsed = parseAddress(address);
  if (parsed === undefined || Number(length) > addressBitCount(parsed)) return undefined;
  return new CelRange(parsed, Number(length));
}

function addressBitCount({ family }: CelAddress): number {
  return family === 4 ? 32 : 128;
}

function clearHostBits({ address, length }: CelRange): CelRange {
  const rest = BigInt(addressBitCount(address) - length);
  return new CelRange(new CelAddress(address.family, (address.bits >> rest) << rest), length);
}

function contains({ address, length }: CelRange, other: CelAddress): boolean {
  const rest = BigInt(addressBitCount(address) - length);
  return other.family === address.family && address.bits >> rest === other.bits >> rest;
}
