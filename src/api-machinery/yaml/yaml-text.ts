/** Writes objects as YAML that kubectl and `yamlValue` read back unchanged. */
import { stringify } from "yaml";

/** Text that version 1.1 of YAML would take for a number or a truth value, as `0400` and `yes`, is put in quotes. */
export function yamlText(value: unknown): string {
  return stringify(value, { lineWidth: 0, version: "1.1", aliasDuplicateObjects: false });
}
