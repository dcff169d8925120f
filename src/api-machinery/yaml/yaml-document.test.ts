import { expect, it } from "vitest";
import { parseYaml } from "./yaml-document.ts";

const object = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: a\n";

it.each([
  [`${object}${object}`, /"apiVersion" must be unique, but line 1 has it too: .*`---` before it \(line 5 /],
  [`${object}---\n${object}  name: b\n`, /"name" must be unique, but line 9 has it too: keep one .*\(line 10 /],
  [`${object}--\n${object}`, /separated by exactly `---`.*\(line 5 /],
  [`${object}\u2014\n${object}`, /separated by exactly `---`.*\(line 5 /],
])("names the cause in %j", (text, message) => {
  expect(() => parseYaml(text)).toThrow(message);
});
