import { describe, expect, it } from "vitest";
import { measureProcessorMs } from "#test/support/lib/processor-time.ts";
import { celValue, compileExpression, optionalValue } from "./expression.ts";
import { CostError } from "./metered.ts";

const self = {
  name: "web",
  replicas: 3,
  ratio: 1.5,
  ports: [80, 443],
  image: "registry.example.com/web:1",
  empty: null,
  labels: { app: "web", "a.b/c": "d" },
  memory: "1Gi",
};
const costMax = 100_000;

function evaluate(text: string, max = costMax): unknown {
  const values = { self: celValue(self), oldSelf: celValue({ ...self, replicas: 2 }) };
  return compileExpression(text, { self: "dyn", oldSelf: "dyn" }, "any").evaluate(values, { left: max });
}

describe("an expression", () => {
  it.each([
    "self.replicas == 3 && self.ratio > 1 && self.replicas <= 3.5",
    "self.replicas >= oldSelf.replicas",
    "self.ports.all(port, port > 0 && port < 65536)",
    "self.labels.exists(key, self.labels[key] == 'd')",
    "!has(self.missing) && has(self.labels.app) && !(has(self.missing) && self.missing.a == 1)",
    "has([self][0].labels.app) && !has([self][0].missing) && [1].all(x, has([self][0].name))",
    "self.?missing.orValue('none') == 'none'",
    "self.image.matches('^registry[.]example[.]com/')",
    "self.image.find('[a-z]+:[0-9]') == 'web:1' && 'a1b2'.findAll('[0-9]') == ['1', '2']",
    "self.name.replace('w', 'W').startsWith('W') && 'abc'.charAt(1) == 'b'",
    "'%s has %d ports'.format([self.name, size(self.ports)]) == 'web has 2 ports'",
    "self.ports.isSorted() && self.ports.sum() == 523 && self.ports.max() == 443 && self.ports.indexOf(443) == 1",
    "[timestamp('2026-01-01T00:00:00Z')].indexOf(timestamp('2027-01-01T00:00:00Z')) == -1",
    "sets.contains([quantity('1')], [quantity('1000m')]) && !sets.contains([duration('1h')], [duration('2h')])",
    "sets.contains(self.ports, [80]) && sets.intersects([1, 80], self.ports) && sets.equivalent([1, 2], [2, 1, 1])",
    "quantity(self.memory).isGreaterThan(quantity('500Mi')) && quantity('1k').asInteger() == 1000",
    "quantity('1').add(quantity('500m')) == quantity('1500m') && !isQuantity('much')",
    "url('https://example.com:8443/a?b=c').getHost() == 'example.com:8443' && url('/a').getHost() == ''",
    "isURL('https://a/') && !isURL('a') && url('https://a/?b=c').getQuery()['b'] == ['c']",
    "ip('10.1.2.3').family() == 4 && ip('::1').isLoopback() && ip('8.8.8.8').isGlobalUnicast() && !isIP('300.1.1.1')",
    "cidr('10.0.0.0/8').containsIP('10.1.2.3') && cidr('2001:db8::/32').containsIP(ip('2001:db8::1'))",
    "string(cidr('2001:DB8:0::1/32').masked()) == '2001:db8::/32' && !cidr('::/0').containsIP('10.1.2.3')",
    "!isIP('010.1.2.3') && !isIP('10.1') && !isIP('::ffff:10.1.2.3') && !isIP('fe80::1%eth0') && !isCIDR('10.0.0.0/33')",
    "ip('::').isUnspecified() && !ip('0.0.0.1').isUnspecified() && ip('fd00::1').family() == 6",
    "cidr('10.1.2.3/8').masked() == cidr('10.0.0.0/8') && string(cidr('10.0.0.0/8').ip()) == '10.0.0.0'",
    "!format.dns1123Label().validate('web').hasValue() && format.named('uuid').value().validate('x').hasValue()",
    "format.uuid().validate('x') != null && self.?missing != null",
    "timestamp('2026-01-01T00:00:00Z') - duration('1h') < timestamp('2026-01-01T00:00:00Z')",
    "self.empty == null && type(self.replicas) == int",
  ])("%s", (text) => {
    expect(evaluate(text)).toBe(true);
  });

  it("may begin with a value that is not there", () => {
    const { evaluate: run } = compileExpression(
      "oldSelf.hasValue() ? 'old' : 'new'",
      { oldSelf: "optional<dyn>" },
      "string",
    );
    expect(run({ oldSelf: optionalValue(undefined) }, { left: costMax })).toBe("new");
    expect(run({ oldSelf: optionalValue(1n) }, { left: costMax })).toBe("old");
  });

  it.each([
    ["self.replicas >", /^compilation failed: /u],
    ["other == 1", /^compilation failed: Unknown variable: other$/u],
    ["self.name.unknown()", /^compilation failed: /u],
    ["'a'", /^must evaluate to bool$/u],
  ])("is refused where it is wrong: %s", (text, message) => {
    expect(() => compileExpression(text, { self: "dyn" }, "bool")).toThrow(message);
  });

  it.each([
    ["self.missing.a == 1", "No such key: missing"],
    ["self.name + 1 == 2", "no such overload: dyn<string> + int"],
  ])("says why it fails: %s", (text, message) => {
    expect(() => evaluate(text)).toThrow(message);
  });
});

describe("the cost of an expression", () => {
  const ten = "[0,1,2,3,4,5,6,7,8,9]";
  const nested = (depth: number, inner: string): string =>
    depth === 0 ? inner : `${ten}.all(x${depth}, ${nested(depth - 1, inner)})`;
  const doubled = (times: number): string =>
    times === 0 ? "'0123456789'" : `cel.bind(x${times}, ${doubled(times - 1)}, x${times} + x${times})`;

  it.each([
    ["loops in loops", nested(9, "true")],
    ["an error that another operator passes over", `${nested(9, "true")} || true`],
    ["a text that doubles", `${doubled(40)}.size() > 0`],
    ["a list that doubles", `${doubled(40).replace("'0123456789'", ten)}.size() > 0`],
    ["replacements", `${doubled(12)}.replace('0', ${doubled(12)}).size() > 0`],
    ["a pattern that is slow elsewhere", `${doubled(14)}.matches('^(([0-9])+)+$')`],
    ["joined texts", `${doubled(12).replace("'0123456789'", ten)}.map(x, ${doubled(10)}).join('') == ''`],
    [
      "comparisons of long lists",
      `${doubled(10).replace("'0123456789'", ten)}.all(x, self.ports != ${doubled(10).replace("'0123456789'", ten)})`,
    ],
  ])("has a limit: %s", (_, text) => {
    const usedMs = measureProcessorMs(() => {
      expect(() => evaluate(text)).toThrow(CostError);
    });
    // Without the cost limit, each takes minutes or all memory.
    expect(usedMs).toBeLessThan(5_000);
  });

  it("is paid by expressions that fail, too", () => {
    const budget = { left: costMax };
    const failing = compileExpression(`${nested(2, "true")} && self.missing == 1`, { self: "dyn" }, "bool");
    expect(() => failing.evaluate({ self: {} }, budget)).toThrow("No such key: missing");
    expect(costMax - budget.left).toBeGreaterThan(100);
  });

  it("is small for what manifests contain", () => {
    const budget = { left: costMax };
    compileExpression("self.ports.all(port, port > 0)", { self: "dyn" }, "bool").evaluate(
      { self: celValue(self) },
      budget,
    );
    expect(costMax - budget.left).toBeGreaterThan(5);
    expect(costMax - budget.left).toBeLessThan(50);
  });
});

it.each([
  ["is too long", `${" ".repeat(100_000)}true`, "must be no more than 100000 characters"],
  ["is too deep", `${"(".repeat(1_000)}true${")".repeat(1_000)}`, "nested too deep: the limit is 250 levels"],
  ["has a huge pattern", `'a'.matches('${"a{1000}".repeat(2_000)}')`, "no more than 20000 characters"],
  ["repeats much in a pattern", `'${"a".repeat(10_000)}'.matches('(a?){1000}b')`, "cost limit exceeded"],
])("an expression that %s is refused", (_, text, words) => {
  expect(() => evaluate(text)).toThrow(words);
});
