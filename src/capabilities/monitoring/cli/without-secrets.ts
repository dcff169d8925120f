/** Removes credentials from the texts of a report. */

const hidden = "[hidden]";
/** The shortest value that is redacted. Shorter ones, such as `admin` or `80`, would hide ordinary words. */
const valueLengthMin = 6;

const patterns: readonly (readonly [RegExp, string])[] = [
  [/-----BEGIN [A-Z ]{0,30}PRIVATE KEY-----[^-]*(-----END [A-Z ]{0,30}-----)?/g, hidden],
  [/\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*/g, hidden],
  // The secret half of a join token.
  [/\b([a-z0-9]{6}\.)[a-z0-9]{16}\b(?![.-])/g, `$1${hidden}`],
  [/(:\/\/)[^\s/@"]{1,512}@/g, `$1${hidden}@`],
  [/\b(Bearer|Basic) [\w.~+/=-]{8,}/g, `$1 ${hidden}`],
  [/((?:password|passwd|secret|token|api[_-]?key)=)[^\s&"\\]+/gi, `$1${hidden}`],
];

/** Returns a function that hides credentials and the given Secret `values`, also inside JSON and URLs. */
export function createSecretRedactor(values: Iterable<string>): (text: string) => string {
  const forms = Array.from(values, (value) => value.trim().toWellFormed())
    .filter(({ length }) => length >= valueLengthMin)
    .flatMap((value) => [value, JSON.stringify(value).slice(1, -1), encodeURIComponent(value)]);
  const longestFirst = [...new Set(forms)].sort((one, other) => other.length - one.length);
  return (text) => {
    const plain = longestFirst.reduce((rest, form) => rest.replaceAll(form, hidden), text);
    return patterns.reduce((rest, [pattern, replacement]) => rest.replace(pattern, replacement), plain);
  };
}
