/** The examples of Kubernetes' documentation of Ingresses, asked of the real proxy. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { anIngress, ProxyUnderTest, toService } from "#test/support/capabilities/ingress/linux/proxy-under-test.ts";
import { loopbackNetwork } from "#test/support/loopback-network.ts";

/** Kind, paths, request, and the path that gets it; `-` for none. One host each. */
const table = `
Prefix   /                   /any/path      /
Exact    /foo                /foo           /foo
Exact    /foo                /bar           -
Exact    /foo                /foo/          -
Exact    /foo/               /foo           -
Prefix   /foo                /foo           /foo
Prefix   /foo                /foo/          /foo
Prefix   /foo/               /foo           /foo/
Prefix   /foo/               /foo/          /foo/
Prefix   /aaa/bb             /aaa/bbb       -
Prefix   /aaa/bbb            /aaa/bbb       /aaa/bbb
Prefix   /aaa/bbb/           /aaa/bbb       /aaa/bbb/
Prefix   /aaa/bbb            /aaa/bbb/      /aaa/bbb
Prefix   /aaa/bbb            /aaa/bbb/ccc   /aaa/bbb
Prefix   /aaa/bbb            /aaa/bbbxyz    -
Prefix   /,/aaa              /aaa/ccc       /aaa
Prefix   /,/aaa,/aaa/bbb     /aaa/bbb       /aaa/bbb
Prefix   /,/aaa,/aaa/bbb     /ccc           /
Prefix   /aaa                /ccc           -
Mixed    /foo,=/foo          /foo           =/foo
ImplementationSpecific /app  /app/x         /app
ImplementationSpecific /app/* /app/x        /app/*
Prefix   /caf%C3%A9          /caf%c3%a9/x   /caf%C3%A9
Prefix   /café               /caf%C3%A9     /café
Exact    /a"b'c#d;e%$\\{f}   /a%22b'c%23d;e%25$%5C%7Bf%7D  /a"b'c#d;e%$\\{f}
Exact    /(!*),+&=:@         /(!*),+&=:@    /(!*),+&=:@
`;

const rows = table
  .trim()
  .split("\n")
  .map((line) => line.split(/\s+/))
  .map(([type = "", paths = "", request = "", expected = ""], index) => ({
    host: `t${index}.example.org`,
    type,
    paths: paths.split(/,(?==?\/)/),
    request,
    expected,
  }));

let proxy: ProxyUnderTest;
beforeAll(async () => {
  proxy = await ProxyUnderTest.start(`${loopbackNetwork}.2.1`);
  const services = new Map<string, string>();
  const service = (path: string) => {
    if (!services.has(path)) services.set(path, `s${services.size}`);
    return services.get(path) ?? "";
  };
  const rules = rows.map(({ host, type, paths }) => ({
    host,
    http: {
      paths: paths.map((path) => ({
        path: path.replace(/^=/, ""),
        pathType: type !== "Mixed" ? type : path.startsWith("=") ? "Exact" : "Prefix",
        backend: toService(service(path)),
      })),
    },
  }));
  const ingress = anIngress("table", { rules });
  const pods = Object.fromEntries(Array.from(services.values(), (name, index) => [name, [`10.42.1.${index + 2}`]]));
  await proxy.serve([ingress], pods);
  expect(proxy.states.at(-1)).toMatchObject({ ports: [80, 443], problem: undefined });
  names = new Map(Array.from(services, ([path, name]) => [name, path]));
}, 60_000);
afterAll(() => proxy[Symbol.asyncDispose]());
let names: ReadonlyMap<string, string>;

describe("a request", () => {
  it.each(rows)("$request, with $type $paths, goes to $expected", async ({ host, request, expected }) => {
    const { status, body } = await proxy.ask(host, { path: request });
    if (expected === "-") expect(status).toBe(404);
    else expect(names.get(JSON.parse(body).service)).toBe(expected);
  });
});
