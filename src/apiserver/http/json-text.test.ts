import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parseJsonBody, parseJsonText } from "./json-text.ts";
import { parseYamlText } from "./yaml-text.ts";

describe("parseJsonText", () => {
  it.each([
    ["[1,,2]", "line 1 column 4"],
    ['{\n  "a": 1,\n  "b": tru\n}', "line 3 column 11"],
    ['{"a":1', "line 1 column 7"],
    ["", "line 1 column 1"],
    ['{"a":1}}', "line 1 column 8"],
    ["[".repeat(1_000_000), "nested too deep: the limit is 100 levels (line 1 column 101)"],
    [`{"a":"\\"[[[","b":${"[".repeat(101)}`, "nested too deep"],
    [`{"text":"\\\\","b":[${"0,".repeat(100_000)}0]}`, "more than 32000 values (line 1 column 640"],
  ])("says where %j goes wrong", (text, where) => {
    expect(() => parseJsonText(text)).toThrow(where);
  });

  it("says of a long text only what is wrong", () => {
    const text = `["${"x".repeat(300_000)}",x]`;
    expect(() => parseJsonText(text)).toThrow(/^Unexpected token 'x'$/u);
  });

  it("counts nothing within strings", () => {
    const text = JSON.stringify([',\\",'.repeat(100_000), "\\", '["'.repeat(1_000)]);
    expect(parseJsonText(text)).toEqual(JSON.parse(text));
  });

  it("counts no brackets within strings", () => {
    const text = JSON.stringify({ text: '["'.repeat(1000) });
    expect(parseJsonText(text)).toEqual(JSON.parse(text));
  });
});

describe("parseYamlText", () => {
  it("reads one document", async () => {
    expect(await parseYamlText("a: 1\nb: [x, 'y']\n")).toMatchObject({ body: { a: 1, b: ["x", "y"] } });
  });

  it("reads it as kubectl does", async () => {
    const text = "mode: 0400\rhostNetwork: yes\ra: &a {b: 1}\rc: {<<: *a}\r";
    expect((await parseYamlText(text)).body).toEqual({ mode: 256, hostNetwork: true, a: { b: 1 }, c: { b: 1 } });
  });

  const laughs = ["a: &a [lol,lol,lol,lol,lol,lol,lol,lol,lol]"];
  for (const letter of "bcdefghij") {
    const previous = String.fromCharCode(letter.charCodeAt(0) - 1);
    laughs.push(`${letter}: &${letter} [${Array(9).fill(`*${previous}`).join(",")}]`);
  }
  it.each([
    ["two documents", "a: 1\n---\nb: 2\n", "more than one document"],
    ["a tab", "a:\n\t- b", "line 2 column 1"],
    [
      "a billion merged maps that are empty",
      ["a0: &a0 {}", ...Array.from({ length: 30 }, (_, n) => `a${n + 1}: &a${n + 1} {<<: [*a${n}, *a${n}]}`)].join(
        "\n",
      ),
      "too many aliases",
    ],
    ["a long text, many times", `a: &a ${"x".repeat(1e6)}\nb: [${"*a,".repeat(5_000)}]`, "too many aliases"],
    ["a long key, many times", `a: &a ${"x".repeat(1e6)}\nb: [${"{*a : 1},".repeat(2_000)}]`, "too many aliases"],
    [
      "depth through aliases",
      ["a0: &a0 1", ...Array.from({ length: 200 }, (_, n) => `a${n + 1}: &a${n + 1} [*a${n}]`)].join("\n"),
      "nested too deep: the limit is 100",
    ],
    ["a billion laughs", laughs.join("\n"), "too many aliases"],
    ["an alias within itself", "a: &x [*x]", "refers to what contains it"],
    [
      "depth",
      Array.from({ length: 300 }, (_, depth) => `${" ".repeat(depth)}a:`).join("\n"),
      "nested too deep: the limit is 100",
    ],
    ["more depth", "[".repeat(20_000), "line 1"],
    ["more than is understood in a moment", "- 0\n".repeat(700_000), "send it as JSON"],
    ["nothing", "", "empty"],
  ])("refuses %s", async (_, text, why) => {
    await expect(parseYamlText(text)).rejects.toThrow(why);
  });
});

const paths = (text: string) => parseJsonBody(text).duplicateFields.map(({ path }) => path);

describe("duplicateFields", () => {
  it.each<[string, string[]]>([
    ['{"a":1,"b":{"a":1},"c":[{"a":1},{"a":1}]}', []],
    ['{"a":1,"a":2}', ["a"]],
    ['{"spec":{"paused":true,"replicas":1,"paused":false}}', ["spec.paused"]],
    ['{"spec":{"containers":[{"name":"a"},{"name":"b","image":"x","name":"c"}]}}', ["spec.containers[1].name"]],
    ['{"a":[[1,2],[{"b":1,"b":2}]]}', ["a[1][0].b"]],
    ['{"a":1,"\\u0061":2}', ["a"]],
    ['{"a":"{\\"b\\":1,\\"b\\":2}"}', []],
    ['{"a":["b","b"],"b":"a"}', []],
    ['{"__proto__":1,"__proto__":2}', ["__proto__"]],
    ['{"a":{"b":1},"a":{"b":2},"a":3}', ["a", "a"]],
    ["[]", []],
  ])("%s", (text, expected) => expect(paths(text)).toEqual(expected));

  it("are none in whatever JSON.stringify writes", async () => {
    await fc.assert(
      fc.property(fc.json(), (text) => {
        expect(paths(text)).toEqual([]);
      }),
    );
  });

  it("are as many as Kubernetes names, and no more", () => {
    expect(paths(`{${Array.from({ length: 500 }, () => '"a":1').join(",")}}`)).toHaveLength(100);
  });
});

describe("YAML that names a key twice", () => {
  it("keeps the last, and says on which line", async () => {
    expect(await parseYamlText("spec:\n  a: 1\n  b: {c: 2, c: 3}\n  a: 4\n")).toEqual({
      body: { spec: { a: 4, b: { c: 3 } } },
      duplicateFields: [
        { message: 'line 4: key "a" already set in map' },
        { message: 'line 3: key "c" already set in map' },
      ],
    });
  });
});
