/** Writes objects as YAML that kubectl and `yamlValue` read back unchanged. */
import { stringify } from "yaml";

/** Formats a value as YAML. Quotes strings that YAML 1.1 would read as a number or boolean, such as `0400` or `yes`. */
export function yamlText(value: unknown): string {
  return stringify(value, { lineWidth: 0, version: "1.1", aliasDuplicateObjects: false });
}
