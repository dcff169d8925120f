import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

const shop = `services:
  proxy: {image: a, networks: [front], ports: ["8000-8002:80-82", "53:53/udp", "127.0.0.1:9000:9000"]}
  app: {image: a, networks: {front: , back: {aliases: [API]}}, links: ["db:sql"]}
  db: {image: a, networks: [back]}
  dump: {image: a, networks: [back], profiles: [tools]}
networks:
  front: {external: true, name: proxy}
  back: {internal: true}
  unused: {internal: true, ipam: {config: [{subnet: 172.30.0.0/24}]}}`;

const peers = (...values: string[]) => ({
  podSelector: { matchExpressions: [{ key: "app.kubernetes.io/name", operator: "In", values }] },
});

it("opens a service to its networks, the proxies and its published ports, without a warning", () => {
  const { find, notes } = converted(shop);
  expect(notes.filter((note) => !note.includes("dump"))).toEqual([]);
  expect(find("NetworkPolicy", "proxy-networks").spec).toMatchObject({
    policyTypes: ["Ingress"],
    ingress: [
      { from: [peers("app", "proxy"), { namespaceSelector: expect.anything() }] },
      {
        ports: [
          { protocol: "TCP", port: 80, endPort: 82 },
          { protocol: "UDP", port: 53 },
        ],
      },
    ],
  });
  expect(find("NetworkPolicy", "app-networks").spec.policyTypes).toEqual(["Ingress"]);
  expect(find("NetworkPolicy", "db-networks").spec.egress).toEqual([{ to: [peers("app", "db", "dump")] }]);
});

it("gives aliases and links only to their own networks", () => {
  const { find } = converted(shop);
  const networks = (name: string) =>
    JSON.parse(find("Service", name).metadata.annotations["bramble.io/networks"]).networks;
  expect(networks("app-address")).toEqual([
    { name: "proxy", scope: "external", aliases: ["app", "home-app-1"] },
    { name: "home_back", scope: "project", internal: true, aliases: ["app", "home-app-1", "api"] },
  ]);
  expect(networks("db-address")[0].aliases).toContain("sql");
});

it.each([
  ["scale: 2", ["a-address", "a-address-2"]],
  ["scale: 9", []],
  ["deploy: {mode: global}", ["a-address"]],
  ["deploy: {mode: global, endpoint_mode: vip}", []],
  ["deploy: {endpoint_mode: dnsrr}", []],
  ["network_mode: host", []],
  ["network_mode: none", []],
  ["network_mode: bridge", ["a-address"]],
])("with %s, the lasting addresses are %j", (line, expected) => {
  const { names, notes } = converted(`services: {a: {image: a, ${line}}}`);
  expect(names.flatMap((name) => /^Service (a-address.*)/.exec(name)?.[1] ?? [])).toEqual(expected);
  expect(notes).toEqual([]);
});

it("closes the own network of a service that uses another project's container, and refuses its ports", () => {
  const file = (more: string) => `services: {a: {image: a, network_mode: "container:vpn"${more}}}`;
  const { spec } = converted(file("")).find("NetworkPolicy", "a");
  expect(spec).toEqual({ podSelector: expect.anything(), policyTypes: ["Ingress", "Egress"] });
  expect(() => converted(file(", ports: [80:80]"))).toThrow("publish this port there");
});

it("accepts a service that has the name of another one's address", () => {
  const { find } = converted("services: {mail: {image: a}, mail-address: {image: a}}");
  expect(find("Service", "mail-address").spec).toMatchObject({ clusterIP: "None" });
  expect(find("Service", "mail--address").spec).toMatchObject({ selector: { "app.kubernetes.io/name": "mail" } });
});

it("opens only those ports to the internet for which the file names all addresses", () => {
  const { all } = converted(`services: {web: {image: web, ports: ["81:80", "0.0.0.0:444:443", "[::]:445:445"]}}`);
  const balancers = all.filter(({ spec }) => spec?.type === "LoadBalancer").map(({ spec }) => spec);
  expect(balancers).toMatchObject([
    { ports: [{ port: 81 }] },
    { ports: [{ port: 444 }, { port: 445 }], loadBalancerSourceRanges: ["0.0.0.0/0"] },
  ]);
  expect(balancers[0].loadBalancerSourceRanges).toBeUndefined();
});
