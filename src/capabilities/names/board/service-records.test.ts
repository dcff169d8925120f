import { describe, expect, it } from "vitest";
import { networkGrant, networkRequest } from "#capabilities/compose/contract/networks.ts";
import { anEndpoint, aService } from "#test/support/capabilities/names/board/services.ts";
import { serviceRecords } from "./service-records.ts";

const records = (service: Parameters<typeof aService>[0]) =>
  `\n${serviceRecords(aService(service), "cluster.local").join("\n")}\n`;

describe("a Service's records", () => {
  it("lead to its address, and back", () => {
    const ports = [
      { name: "http", protocol: "TCP", port: 80, nodePort: undefined },
      { name: "metrics", protocol: "UDP", port: 9_100, nodePort: undefined },
    ] as const;
    expect(records({ name: "web", clusterIP: "10.43.0.7", ports })).toBe(`
web.default.svc.cluster.local. A 10.43.0.7
_http._tcp.web.default.svc.cluster.local. SRV 0 100 80 web.default.svc.cluster.local.
_metrics._udp.web.default.svc.cluster.local. SRV 0 100 9100 web.default.svc.cluster.local.
7.0.43.10.in-addr.arpa. PTR web.default.svc.cluster.local.
`);
  });

  it("have no SRV for a port without a name", () => {
    const ports = [{ name: "", protocol: "TCP", port: 80, nodePort: undefined }] as const;
    expect(records({ name: "web", clusterIP: "10.43.0.7", ports })).not.toContain("SRV");
  });

  it("name the ready endpoints with a host name of their own", () => {
    const endpoints = [
      anEndpoint({ address: "10.42.1.2", hostname: "queue-0" }),
      anEndpoint({ address: "10.42.2.2", hostname: "queue-1", ready: false }),
      anEndpoint({ address: "10.42.2.9" }),
    ];
    expect(records({ name: "queue", clusterIP: "10.43.0.7", ports: [], endpoints })).toBe(`
queue.default.svc.cluster.local. A 10.43.0.7
7.0.43.10.in-addr.arpa. PTR queue.default.svc.cluster.local.
queue-0.queue.default.svc.cluster.local. A 10.42.1.2
2.1.42.10.in-addr.arpa. PTR queue-0.queue.default.svc.cluster.local.
`);
  });

  it("of a headless one name each ready endpoint, by its host name or by its address", () => {
    const ports = [{ name: "db", protocol: "TCP", port: 5_432 }] as const;
    const endpoints = [
      anEndpoint({ address: "10.42.1.2", hostname: "db-0", ports }),
      anEndpoint({ address: "10.42.2.9", ports }),
      anEndpoint({ address: "10.42.2.10", ports, ready: false }),
    ];
    expect(records({ name: "db", clusterIP: undefined, endpoints })).toBe(`
db.default.svc.cluster.local. A 10.42.1.2
db-0.db.default.svc.cluster.local. A 10.42.1.2
_db._tcp.db.default.svc.cluster.local. SRV 0 100 5432 db-0.db.default.svc.cluster.local.
2.1.42.10.in-addr.arpa. PTR db-0.db.default.svc.cluster.local.
db.default.svc.cluster.local. A 10.42.2.9
10-42-2-9.db.default.svc.cluster.local. A 10.42.2.9
_db._tcp.db.default.svc.cluster.local. SRV 0 100 5432 10-42-2-9.db.default.svc.cluster.local.
9.2.42.10.in-addr.arpa. PTR 10-42-2-9.db.default.svc.cluster.local.
`);
  });

  it.each([
    ["Db.Example.org.", "db.example.org."],
    ["192.0.2.7", "192.0.2.7."],
  ])("of an ExternalName lead to %s", (externalName, target) => {
    expect(records({ name: "db", type: "ExternalName", clusterIP: undefined, externalName })).toBe(`
db.default.svc.cluster.local. CNAME ${target}
`);
  });

  it.each(["", "a..b", "two words", `${"x".repeat(64)}.org`, `${"abcdefg.".repeat(32)}org`])(
    "leave out an external name that is none: %j",
    (externalName) => {
      expect(serviceRecords(aService({ type: "ExternalName", externalName }), "cluster.local")).toEqual([]);
    },
  );
});

describe("a Compose service's records", () => {
  const buildAnnotations = (isRenamed: boolean) => ({
    ...networkRequest.entry({ networks: [{ name: "Shop_back", scope: "project", aliases: ["db"] }], isRenamed }),
    ...networkGrant.entry({ networks: [{ name: "Shop_back", namespace: "default", internal: false }] }),
  });

  it("have its name, also followed by the network's", () => {
    const text = records({ annotations: buildAnnotations(false), endpoints: [anEndpoint({})] });
    expect(text.match(/^db.*(?=\.n-)/gm)).toEqual(["db", "db.shop_back"]);
    expect(text).toMatch(/^tasks\.db\.n-\S+ A 10\.42\./m);
  });

  it("exist without a pod only if another project has the same name", () => {
    expect(records({ annotations: buildAnnotations(false) })).not.toContain("db.n-");
    expect(records({ annotations: buildAnnotations(true) })).toMatch(/^db\.n-\S+ A 10\.43\.0\.7$/m);
  });
});
