/** Kubernetes' named formats: `!format.dns1123Label().validate(self.name).hasValue()`. */
import { type Environment, Optional } from "@marcbachmann/cel-js";
import { isBase64 } from "#api/meta/base64.ts";
import { parseTime } from "#api/meta/time.ts";
import { dns1035Label, dnsLabel, dnsSubdomain, labelKey, labelValue, type TextRule } from "#api/validation/names.ts";

const sync = { async: false } as const;

const valid =
  (isValid: (text: string) => boolean, message: string): TextRule =>
  (text) =>
    isValid(text) ? undefined : message;

const formats: Readonly<Record<string, TextRule>> = {
  dns1123Label: dnsLabel,
  dns1123Subdomain: dnsSubdomain,
  dns1035Label,
  qualifiedName: labelKey,
  dns1123LabelPrefix: (text) => dnsLabel(text.replace(/-$/u, "x")),
  dns1123SubdomainPrefix: (text) => dnsSubdomain(text.replace(/-$/u, "x")),
  dns1035LabelPrefix: (text) => dns1035Label(text.replace(/-$/u, "x")),
  labelValue,
  uri: valid(URL.canParse, "invalid URI"),
  uuid: valid(
    (text) => /^[0-9a-f]{8}-?(?:[0-9a-f]{4}-?){3}[0-9a-f]{12}$/iu.test(text),
    "does not match the UUID format",
  ),
  byte: valid(isBase64, "invalid base64"),
  date: valid(
    (text) => /^\d{4}-\d\d-\d\d$/u.test(text) && parseTime(`${text}T00:00:00Z`) !== undefined,
    "invalid date",
  ),
  datetime: valid((text) => parseTime(text) !== undefined, "invalid datetime"),
};

class Format {
  readonly rule: TextRule;

  constructor(rule: TextRule) {
    this.rule = rule;
  }
}

export function addFormatFunctions(environment: Environment): void {
  class Formats {}
  environment
    .registerType("kubernetes.NamedFormat", Format)
    .registerType("FormatNamespace", Formats)
    .registerConstant("format", "FormatNamespace", new Formats());
  for (const [name, rule] of Object.entries(formats)) {
    const format = new Format(rule);
    environment.registerFunction(`FormatNamespace.${name}(): kubernetes.NamedFormat`, () => format, sync);
  }
  environment
    .registerFunction(
      "FormatNamespace.named(string): optional<kubernetes.NamedFormat>",
      (_: Formats, name: string) => {
        const rule = Object.hasOwn(formats, name) ? formats[name] : undefined;
        return rule === undefined ? Optional.none() : Optional.of(new Format(rule));
      },
      sync,
    )
    .registerFunction(
      "kubernetes.NamedFormat.validate(string): optional<list<string>>",
      ({ rule }: Format, text: string) => {
        const wrong = rule(text);
        return wrong === undefined ? Optional.none() : Optional.of([wrong]);
      },
      sync,
    );
}
