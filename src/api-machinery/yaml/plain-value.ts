/**
 * The value of a YAML scalar without quotes as kubectl reads it: YAML 1.1 as in Go's `yaml.v2`. `0400` is octal and
 * `yes` is true, while dates and `190:20:30` are text.
 */
export type PlainValue = string | number | boolean | null;

const spellings: readonly (readonly [PlainValue, string])[] = [
  [true, "y Y yes Yes YES true True TRUE on On ON"],
  [false, "n N no No NO false False FALSE off Off OFF"],
  [null, "~ null Null NULL"],
  [Number.NaN, ".nan .NaN .NAN"],
  [Number.POSITIVE_INFINITY, ".inf .Inf .INF +.inf +.Inf +.INF"],
  [Number.NEGATIVE_INFINITY, "-.inf -.Inf -.INF"],
];
const words = new Map<string, PlainValue>([
  ["", null],
  ...spellings.flatMap(([value, texts]) => texts.split(" ").map((text) => [text, value] as const)),
]);

export function parsePlainScalar(text: string): PlainValue {
  const word = words.get(text);
  return word === undefined ? (parseNumber(text) ?? text) : word;
}

function parseNumber(text: string): number | undefined {
  if (!/^[-+.\d]/.test(text)) return undefined;
  const [, sign = "", digits = ""] = /^([-+]?)(.*)$/s.exec(text.replaceAll(/(?<=[\da-f])_+/gi, "")) ?? [];
  const size = parseUnsignedNumber(digits);
  if (size === undefined) return undefined;
  return sign === "-" ? -size : size;
}

function parseUnsignedNumber(digits: string): number | undefined {
  if (/^0o?[0-7]+$/i.test(digits)) return Number.parseInt(digits.replace(/^0o?/i, ""), 8);
  if (/^0(x[\da-f]+|b[01]+)$/i.test(digits)) return Number(digits);
  if (!/^(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i.test(digits)) return undefined;
  const size = Number(digits);
  // A value that is too large for a number stays text.
  return Number.isFinite(size) ? size : undefined;
}
