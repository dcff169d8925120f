import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { readSiblingGroups } from "../siblings.ts";

/** The names by which `caller` finds `db` on its own board. */
function listLocalNames(services: string, caller = "till"): readonly string[] {
  const service = converted(`services: {${services}}\nnetworks: {front: , back: }`).find("Service", "db-address");
  return readSiblingGroups(service?.metadata ?? {}).find(({ callers }) => callers.includes(caller))?.names ?? [];
}

const global = (more = "") => `{image: a, deploy: {mode: global}, ${more}}`;
const constrained = (...rules: string[]) =>
  `{image: a, deploy: {mode: global, placement: {constraints: ${JSON.stringify(rules)}}}}`;
const selected = (selector: string) => `{image: a, deploy: {mode: global, labels: {bramble.io/nodes: "${selector}"}}}`;

it("gives a sibling every name of their common networks, and no other", () => {
  const db = global(
    "container_name: Store, hostname: vault, networks: {back: {aliases: [sql]}, front: {aliases: [web]}}",
  );
  const names = listLocalNames(
    `db: ${db}, cache: {image: a, network_mode: "service:db"}, till: ${global('networks: [back], links: ["db:ledger"]')}`,
  );
  expect(names.filter((name) => !name.includes("."))).toEqual([
    "db",
    "store",
    "home-cache-1",
    "vault",
    "cache",
    "sql",
    "ledger",
  ]);
  expect(names).toEqual(expect.arrayContaining(["sql.home_back", "db.home"]));
});

it.each([
  ["both run everywhere", global(), global(), true],
  ["the caller is replicated", global(), "{image: a}", false],
  ["the target has an endpoint_mode", "{image: a, deploy: {mode: global, endpoint_mode: vip}}", global(), false],
  ["only the caller has one", global(), "{image: a, deploy: {mode: global, endpoint_mode: vip}}", true],
  ["they share no network", global("networks: [back]"), global("networks: [front]"), false],
  ["the caller is on the host's network", global(), global("network_mode: host"), true],
  ["the target is on the host's network", global("network_mode: host"), global(), true],
  ["the target is on the fleet's network", global("labels: {bramble.io/network: fleet}"), global(), true],
  ["the caller's profile is not chosen", global(), global("profiles: [later]"), true],
  ["the target runs on fewer boards", constrained("node.role == manager"), global(), false],
  ["the caller runs on fewer boards", global(), constrained("node.labels.till == yes"), true],
  ["both have one constraint", constrained("node.role == worker"), constrained("node.role != manager"), true],
  ["they run on different boards", constrained("node.hostname == b1"), constrained("node.hostname == b2"), false],
  ["the target avoids another board", constrained("node.hostname != b1"), constrained("node.hostname == b2"), true],
  ["the target's selector is wider", selected("room in (shed, attic)"), constrained("node.labels.room == shed"), true],
  ["the caller's selector is wider", constrained("node.labels.room == shed"), selected("room in (shed, attic)"), false],
  ["the target only asks for Linux", constrained("node.platform.os == linux"), global(), true],
  ["the target only names its image's platform", global("platform: linux/arm64"), global(), true],
])("if %s, db is %s and till is %s, then the call stays on its board: %s", (_, db, till, isLocal) => {
  expect(listLocalNames(`db: ${db}, till: ${till}`).includes("db")).toBe(isLocal);
});

it("keeps a BoardJob on its board, unless the project has boards without the service", () => {
  expect(listLocalNames(`db: ${global()}, till: ${global()}`, "BoardJob")).toContain("db");
  expect(listLocalNames(`db: ${constrained("node.role == manager")}, till: ${global()}`, "BoardJob")).toEqual([]);
});

it("keeps the published port of a name on the fleet's network", () => {
  const { find } = converted(`services: {db: ${global("labels: {bramble.io/network: fleet}, ports: [80:8080]")}}`);
  expect(find("Service", "db-address").spec.ports).toMatchObject([{ port: 80, targetPort: 8080 }]);
});
