import * as fc from "fast-check";
import { expect, it } from "vitest";
import { readSimpleYaml } from "./simple-yaml.ts";
import { parseYaml } from "./yaml-document.ts";
import { yamlValue } from "./yaml-value.ts";

const ofKubectl = `apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: LS0t+/9==
    server: https://10.0.0.1:6443
  name: b1@farm
contexts: null
current-context: ""
preferences: {}
users:
  - name: admin
    user:
      client-key: /home/pi/admin.key
  - name: other
`;

const readFully = (text: string) => parseYaml(text).map(yamlValue)[0];

it.each(["\n", "\r\n"])("reads a kubeconfig as kubectl writes it, with lines that end in %j", (end) => {
  expect(readSimpleYaml(ofKubectl.replaceAll("\n", end))).toEqual(readFully(ofKubectl));
});

it.each(["", "a: b # c", "a: b c", "a: 'b'", "a: b:", "a: b\na: c", "a: b\n c: d", "- a: b", "no: a", "a: b\u00A0"])(
  "leaves %j to the real parser",
  (text) => expect(readSimpleYaml(text)).toBeUndefined(),
);

it("never differs from the real parser", async () => {
  const line = fc.tuple(
    fc.constantFrom("", "", " ", "  ", "  ", "   ", "    "),
    fc.constantFrom("", "", "- "),
    fc.constantFrom("a:", "b:", "c:", "constructor:"),
    fc.constantFrom("", "", "", "", " x", " yes", " 010", " 1_0", " a:b", " null", " []", " {}", ' ""'),
  );
  const texts = fc
    .array(line, { maxLength: 5 })
    .map((lines) => ["z:", ...lines.map((each) => each.join(""))].join("\n"));
  await fc.assert(
    fc.property(texts, (text) => {
      const simple = readSimpleYaml(text);
      fc.pre(simple !== undefined);
      expect(simple).toEqual(readFully(text));
    }),
    { numRuns: 1_000 },
  );
}, 60_000);
