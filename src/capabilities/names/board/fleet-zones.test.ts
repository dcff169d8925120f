import { describe, expect, it } from "vitest";
import { anEndpoint, aService } from "#test/support/capabilities/names/board/services.ts";
import { findConflictingService } from "./address-claim.ts";
import { answerQuery } from "./answer-query.ts";
import { FleetZones, reverseZones } from "./fleet-zones.ts";
import { chooseForwarders } from "./forwarders.ts";

const domain = "cluster.local";
const aBook = () => new FleetZones({ domain, address: "10.43.0.10", prefixes: ["10.42.0.0/16", "10.43.0.0/16"] });

describe("FleetZones", () => {
  it("puts each record into its zone, and leaves out reverse names of addresses that are not the fleet's", () => {
    const book = aBook();
    const endpoints = [anEndpoint({ address: "10.42.1.2" }), anEndpoint({ address: "192.0.2.9", node: undefined })];
    book.update({ upserts: [aService({}), aService({ name: "db", clusterIP: undefined, endpoints })], removes: [] });
    expect(book.zones.map(({ name, records }) => [name, Array.from(records).length])).toEqual([
      ["cluster.local.", 7],
      ["42.10.in-addr.arpa.", 1],
      ["43.10.in-addr.arpa.", 1],
    ]);
  });

  it("changes only the zones that a change concerns", () => {
    const book = aBook();
    book.update({ upserts: [aService({}), aService({ name: "two", clusterIP: "10.43.0.8" })], removes: [] });
    const changed = book.update({ upserts: [aService({ name: "two", clusterIP: "10.43.0.8" })], removes: [] });
    expect(changed).toEqual([]);
    expect(book.update({ upserts: [], removes: ["default/web"] }).map(({ name }) => name)).toEqual([
      "cluster.local.",
      "43.10.in-addr.arpa.",
    ]);
  });
});

describe("what the name server asks", () => {
  const ask = (name: string, type = "A") => answerQuery({ name, type, serial: undefined }, aBook().zones, domain);

  it.each([
    ["10-42-1-7.default.pod.cluster.local", "10.42.1.7"],
    ["0-0-0-0.X.pod.Cluster.Local", "0.0.0.0"],
  ])("an address that is a name: %s", (name, address) => {
    expect(ask(name)).toMatchObject({ status: "found", records: [`${name.toLowerCase()}. A ${address}`] });
  });

  it.each(["10-42-1-256.default.pod.cluster.local", "10-42-1.default.pod.cluster.local", "x.y.z.pod.cluster.local"])(
    "no address: %s",
    (name) => {
      expect(ask(name).status).toBe("noSuchName");
    },
  );

  it("names above those exist and have no address; other types of theirs neither", () => {
    expect(ask("default.pod.cluster.local")).toMatchObject({ status: "found", records: [] });
    expect(ask("10-42-1-7.default.pod.cluster.local", "AAAA")).toMatchObject({ status: "found", records: [] });
  });

  it("anything else is refused: this process answers for no one but its own name server", () => {
    expect(ask("example.org").status).toBe("refused");
    expect(ask("web.default.svc.cluster.local").status).toBe("refused");
  });
});

it("reverse zones end at a label", () => {
  expect(reverseZones(["10.42.0.0/16", "10.42.0.0/16"])).toEqual(["42.10.in-addr.arpa."]);
  expect(reverseZones(["172.16.0.0/15"])).toEqual(["16.172.in-addr.arpa.", "17.172.in-addr.arpa."]);
  expect(reverseZones(["10.0.0.0/8"])).toEqual(["10.in-addr.arpa."]);
});

it("forwarders are the board's resolvers, stubs on loopback too, but never the name server itself", () => {
  const text =
    "# nameserver 1.1.1.1\nnameserver 127.0.0.53\nnameserver 10.43.0.10\nnameserver fe80::1%eth0\noptions edns0\n";
  expect(chooseForwarders(text, ["10.43.0.10"], new Map([["eth0", 2]]))).toEqual(["127.0.0.53", "fe80::1%2"]);
  expect(chooseForwarders(text, ["10.43.0.10"], new Map())).toEqual(["127.0.0.53"]);
  expect(chooseForwarders("", [], new Map())).toEqual([]);
});

it("the name server's address is free again when its other holder is gone", () => {
  const rival = aService({ name: "rival", clusterIP: "10.43.0.10" });
  const own = aService({ namespace: "kube-system", name: "kube-dns", clusterIP: "10.43.0.10" });
  expect(findConflictingService({ upserts: [own], removes: [] }, undefined)).toBeUndefined();
  expect(findConflictingService({ upserts: [rival], removes: [] }, undefined)).toBe("default/rival");
  expect(
    findConflictingService({ upserts: [{ ...rival, clusterIP: "10.43.0.9" }], removes: [] }, "default/rival"),
  ).toBeUndefined();
  expect(findConflictingService({ upserts: [own], removes: ["default/rival"] }, "default/rival")).toBeUndefined();
});
