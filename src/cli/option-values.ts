/** Parsers for option values. Each throws a `UsageError` that names the option and the accepted form. */

import { findBoardLabelProblem } from "#api/board-labels.ts";
import { parseDurationMs } from "#lib/duration-text.ts";
import { UsageError } from "#lib/errors.ts";
import { overlaps, parseAddress, parsePrefix } from "#lib/ipv4.ts";
import { voterIdPattern } from "#lib/voter-id.ts";
import { nodeNamePattern } from "#protocol/join-exchange.ts";
import { type LogLevel, logLevels } from "./cli-actions.ts";

const defaultApiPort = 6443;
const defaultMqttPort = 8883;
const durationMsMax = 365 * 86_400_000;
export const revisionsMin = 100;
export const revisionsMax = 1_000_000;
/** The longest prefix of the pod range. The range must be larger than the /24 that the first board takes. */
const podPrefixBitsMax = 23;
const servicePrefixBitsMin = 12;
const servicePrefixBitsMax = 24;
const podPrefixBitsMin = 8;

export function nameParser(option: string): (text: string) => string {
  return (text) => {
    if (nodeNamePattern.test(text)) return text;
    throw new UsageError(
      `${option} ${quoted(text)} is not a name: use up to 63 lower-case letters, digits and hyphens, as in kitchen-1`,
    );
  };
}

/** Accepts a board's name or a voter's id. */
export function parseVoterName(text: string): string {
  if (nodeNamePattern.test(text) || voterIdPattern.test(text)) return text;
  throw new UsageError(`${quoted(text)} is not a voter: use a board's name, as \`bramble voters list\` shows it`);
}

export function parseBoardAddress(text: string): string {
  const address = parseAddress(text);
  if (address !== undefined && address !== 0) return text;
  throw new UsageError(
    `--address ${quoted(text)} is not an IPv4 address: give the one that other boards reach, as in 192.168.1.11`,
  );
}

export function portParser(option: string): (text: string) => number {
  return (text) => {
    const port = portNumber(text);
    if (port !== undefined) return port;
    throw new UsageError(`${option} ${quoted(text)} is not a port: use a number from 1 to 65535`);
  };
}

/** Returns a parser for a port number, or 0 for none. */
export function optionalPortParser(option: string): (text: string) => number {
  const port = portParser(option);
  return (text) => (text === "0" ? 0 : port(text));
}

/** Parses a range such as `10.42.0.0/16`, which must have space for several boards. */
export function parsePodCidr(text: string): string {
  const prefix = parsePrefix(text);
  if (prefix !== undefined && prefix.bits >= podPrefixBitsMin && prefix.bits <= podPrefixBitsMax) return text;
  throw new UsageError(
    `--pod-cidr ${quoted(text)} is not a valid address range for pods: use a prefix of /${podPrefixBitsMin} to /${podPrefixBitsMax}, as in 10.42.0.0/16`,
  );
}

/** Parses a range such as `10.43.0.0/16`, which must have space for a few hundred Services. */
export function parseServiceCidr(text: string): string {
  const prefix = parsePrefix(text);
  if (prefix !== undefined && prefix.bits >= servicePrefixBitsMin && prefix.bits <= servicePrefixBitsMax) return text;
  throw new UsageError(
    `--service-cidr ${quoted(text)} is not a valid address range for Services: use a prefix of /${servicePrefixBitsMin} to /${servicePrefixBitsMax}, as in 10.43.0.0/16`,
  );
}

/** Throws `UsageError` if the ranges share an address. */
export function requireNoOverlap(podCidr: string, serviceCidr: string): void {
  const pods = parsePrefix(podCidr);
  const services = parsePrefix(serviceCidr);
  if (pods === undefined || services === undefined || !overlaps(pods, services)) return;
  throw new UsageError(
    `the ranges of pods (${podCidr}) and Services (${serviceCidr}) overlap: choose others with --pod-cidr and --service-cidr`,
  );
}

/** Parses `host` or `host:port`, and returns it with a port. */
export function parseServer(text: string): string {
  const [, host, port = String(defaultApiPort)] = /^(?:https:\/\/)?([A-Za-z0-9.-]+)(?::(\d+))?\/?$/.exec(text) ?? [];
  if (host !== undefined && portNumber(port) !== undefined) return `${host}:${port}`;
  throw new UsageError(
    `${quoted(text)} is not the address of a voter: give its address and port, as in 192.168.1.11:6443`,
  );
}

/** Parses a URL such as `mqtts://broker.home`, and returns it with a port. */
export function parseMqttUrl(text: string): string {
  const [, host, port = String(defaultMqttPort)] = /^mqtts:\/\/([A-Za-z0-9.-]+)(?::(\d+))?\/?$/.exec(text) ?? [];
  if (host !== undefined && portNumber(port) !== undefined) return `mqtts://${host}:${port}`;
  throw new UsageError(
    `--mqtt-url ${quoted(text)} is not the URL of a broker: give its address and TLS port, as in mqtts://broker.home:8883`,
  );
}

/** Returns a parser for an HTTP or HTTPS URL. */
export function webUrlParser(option: string): (text: string) => string {
  return (text) => {
    const isWeb = /^https?:\/\/[^/]/i.test(text) && URL.canParse(text);
    if (!isWeb) throw new UsageError(`${option} must be an address that begins with http:// or https://, not ${text}`);
    return text;
  };
}

/** Parses a label such as `zone=attic`, and adds it to the labels given before. */
export function parseLabelOption(text: string, given: Readonly<Record<string, string>> = {}): Record<string, string> {
  const separator = text.indexOf("=");
  const key = text.slice(0, Math.max(separator, 0));
  const value = text.slice(separator + 1);
  const wrong = findBoardLabelProblem(key, value);
  if (wrong === undefined) return { ...given, [key]: value };
  throw new UsageError(
    `--label ${quoted(text)} is not a valid label (${wrong}): use a key and a value, as in zone=attic`,
  );
}

/** Returns a parser that converts a duration to milliseconds, and also accepts 0 for never. */
export function intervalParser(option: string): (text: string) => number {
  const duration = durationParser(option);
  return (text) => (text === "0" ? 0 : duration(text));
}

/** Returns a parser that converts `30m`, `24h` or `7d` to milliseconds. */
export function durationParser(option: string): (text: string) => number {
  return (text) => {
    const durationMs = parseDurationMs(text) ?? 0;
    if (durationMs > 0 && durationMs <= durationMsMax) return durationMs;
    throw new UsageError(
      `${option} ${quoted(text)} is not a duration up to 365d: use a number and s, m, h or d, as in 24h`,
    );
  };
}

/** Without a zone, a date is in the user's own, and a day begins at midnight. Undefined for a day that does not exist. */
export function parseUserDate(text: string): Date | undefined {
  const [, day, time = "00:00"] = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d.*))?$/.exec(text) ?? [];
  const date = new Date(`${day}T${time}`);
  return day !== undefined && !Number.isNaN(date.getTime()) && new Date(day).toISOString().startsWith(day)
    ? date
    : undefined;
}

/** Returns a parser for a past time: a date, or a duration before now in milliseconds. */
export function pastTimeParser(option: string): (text: string) => Date | number {
  return (text) => {
    if (!/^\d{4}-/.test(text)) return durationParser(option)(text);
    const date = parseUserDate(text);
    if (date !== undefined) return date;
    throw new UsageError(`${option} ${quoted(text)} is not a date: write it as in 2026-05-01 or 2026-05-01T08:00:00Z`);
  };
}

/** The milliseconds since a time of `pastTimeParser`. */
export function toAgeMs(time: Date | number, nowMs: number): number {
  return time instanceof Date ? Math.max(1, nowMs - time.getTime()) : time;
}

export function revisionsParser(option: string): (text: string) => number {
  return (text) => {
    const revisions = /^\d{1,7}$/.test(text) ? Number(text) : 0;
    if (revisions >= revisionsMin && revisions <= revisionsMax) return revisions;
    throw new UsageError(
      `${option} ${quoted(text)} is out of range: use a number from ${revisionsMin} to ${revisionsMax}`,
    );
  };
}

export function parseLogLevel(text: string): LogLevel {
  const level = logLevels.find((known) => known === text);
  if (level !== undefined) return level;
  throw new UsageError(`--log-level ${quoted(text)} is unknown: use one of ${logLevels.join(", ")}`);
}

function portNumber(text: string): number | undefined {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  return port >= 1 && port <= 65_535 ? port : undefined;
}

function quoted(text: string): string {
  return JSON.stringify(text.length > 80 ? `${text.slice(0, 80)}…` : text);
}
