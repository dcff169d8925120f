/** Checks the JSON Schema formats that Kubernetes checks in custom kinds. Other formats are ignored. */
import { ownValue } from "#lib/own-value.ts";
import { isBase64 } from "../meta/base64.ts";
import { parseTime } from "../meta/time.ts";
import { dnsSubdomain } from "./names.ts";
import { isIpAddress, validateCidr } from "./network.ts";

const isTime = (text: string) => parseTime(text) !== undefined;
const isIpv4 = (text: string) => !text.includes(":") && isIpAddress(text);

// These patterns avoid backtracking over digits, because clients control the length of the text.
/** As Go writes durations: `1h30m`. */
const goDuration = /^[-+]?(?:0|(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))+)$/u;
/** A duration in words, such as `3 days 12 hours`. At least one unit must be known. */
const amountsWithUnits = /^\s*(?:\d+\s*[a-zµ]+\s*)+$/iu;
const knownUnit = /\d\s*(?:(?:ns|us|µs|ms|s|m|h|hr|d|w|wk)(?![a-zµ])|nano|micro|milli|sec|min|hour|day|week)/iu;

const formats: Readonly<Record<string, (text: string) => boolean>> = {
  byte: isBase64,
  cidr: (text) => validateCidr(text, "").length === 0,
  date: (text) => /^\d{4}-\d\d-\d\d$/u.test(text) && isTime(`${text}T00:00:00Z`),
  "date-time": isTime,
  datetime: isTime,
  duration: (text) => goDuration.test(text) || (amountsWithUnits.test(text) && knownUnit.test(text)),
  /** An email address, with an optional display name: `Anna <anna@example.com>`. */
  email: (text) => /^(?:[^<>]*<)?[^\s@<>]+@[^\s@<>]+>?$/u.test(text),
  /** A host name, which may contain non-ASCII letters. */
  hostname: (text) => dnsSubdomain(text.toLowerCase().replace(/\p{L}/gu, "a")) === undefined,
  ipv4: isIpv4,
  ipv6: (text) => text.includes(":") && isIpAddress(text),
  /** A MAC address of 6 bytes, or of 8 bytes as used by Zigbee devices. */
  mac: (text) => /^[0-9a-f]{2}([:-])(?:[0-9a-f]{2}\1){4}(?:(?:[0-9a-f]{2}\1){2})?[0-9a-f]{2}$/iu.test(text),
  /** An absolute path, or a URI with a scheme whose host contains no spaces. */
  uri: (text) => /^(?:\/|[a-z][a-z\d+.-]*:(?!\/\/[^/?#]*\s))/iu.test(text),
  uuid: (text) => /^[0-9a-f]{8}-?(?:[0-9a-f]{4}-?){3}[0-9a-f]{12}$/iu.test(text),
};

/** Whether the text has the format. Returns true for formats that are not checked. */
export function hasFormat(format: string, text: string): boolean {
  return ownValue(formats, format)?.(text) ?? true;
}
