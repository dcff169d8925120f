/** A user's Service may ask for a network that it has not got. Nobody else's write of that Service grants it. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { applyObject } from "#api/requests/apply-object.ts";
import { recreateObject } from "#api/requests/recreate-object.ts";
import { backupListPath, backupObjectsPath } from "#capabilities/backups/contract/backup-catalogue.ts";
import { namespaceManifests } from "#capabilities/backups/leader/namespace-objects.ts";
import { networkGrant, networkRequest } from "#capabilities/compose/contract/networks.ts";
import { createSender } from "#client/reply.ts";
import { administrator, type Loose } from "#test/support/apiserver/test-api.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { startTwoNamespaces, type Tenant, type TwoNamespaces } from "#test/support/two-namespaces.ts";

const name = "guest";
const path = `/api/v1/namespaces/team/services/${name}`;
let namespaces: TwoNamespaces;

beforeEach(async () => {
  namespaces = await startTwoNamespaces();
});
afterEach(() => namespaces.fleet.stop());

/** Returns the Service with the networks of a project's only service. */
function buildMember(namespace: string, project: string, service: string): Loose {
  const file = `name: ${project}\nservices: {${project}: {image: a, ${service}}}\nnetworks: {shop_default: {external: true}}`;
  return converted(file, { namespace }).all.find(({ metadata }) => metadata.annotations?.[networkRequest.key]);
}

const create = (tenant: Tenant, member: Loose) => tenant.create("Service", member.metadata.name, member);
const startShop = () => create(namespaces.shop, buildMember("shop", "shop", "container_name: vpn"));
const asAdministrator = () => namespaces.fleet.test.api.asTransport(administrator);
const readGrant = async () => networkGrant.read(await namespaces.team.find("Service", name)).value;

async function readReach(): Promise<string | undefined> {
  const grant = await readGrant();
  return grant?.containerIn ?? grant?.networks[0]?.namespace;
}

/** Deletes the Service, and restores its namespace from a backup that was made just before. */
async function deleteAndRestore() {
  const { fleet, shop, team } = namespaces;
  const saved: ApiObject[] = [await shop.find("Namespace", "team"), await team.find("Service", name)];
  const request = { schedule: "nightly", backup: "0000000a" };
  const owner = { fleet: "home", authority: "0f".repeat(8), schedule: request.schedule };
  const repository: Loose = {
    [backupListPath]: {
      authority: owner.authority,
      backups: [{ ...owner, id: request.backup, timeMs: fleet.test.clock.nowMs(), claims: [], groups: [] }],
    },
    [backupObjectsPath]: { metadata: {}, items: namespaceManifests(saved, "team", request) },
  };
  await shop.create("BackupSchedule", "nightly", { spec: { repository: "/mnt/usb", board: "b1", secretName: "key" } });
  await fleet.test.send("DELETE", path);
  const transport = asAdministrator();
  const withBackups = Object.assign(Object.create(transport), {
    request: (sent: Loose, signal: Loose) =>
      sent.path in repository ? { status: 200, body: repository[sent.path] } : transport.request(sent, signal),
  });
  const actions = { connect: async () => connectionTo(withBackups) };
  return brambleCommand("backup restore namespace team", { actions });
}

describe.each(["networks: [shop_default]", "network_mode: 'container:vpn'"])("a service with %s", (service) => {
  const member = buildMember("team", "guest", service);
  const guest = { ...member, metadata: { ...member.metadata, name } };

  describe("that a user has written before shop had that name", () => {
    beforeEach(async () => {
      await create(namespaces.team, guest);
      await startShop();
    });

    it("stays out when the user makes the leader write it", async () => {
      const { fleet, team } = namespaces;
      const { uid } = (await team.create("ConfigMap", "owner")).metadata;
      const owner = { apiVersion: "v1", kind: "ConfigMap", name: "owner", uid };
      const ownerReferences = [owner, { ...owner, name: "gone", uid: "0" }];
      await team.patch("Service", name, { metadata: { ownerReferences } });
      await fleet.until(
        "the garbage collector has removed a reference",
        async () => (await team.find("Service", name)).metadata.ownerReferences.length === 1,
      );
      expect(await readReach()).toBe("team");
    });

    it("stays out when an administrator changes something else", async () => {
      await namespaces.shop.in("team").patch("Service", name, { metadata: { labels: { seen: "yes" } } });
      const send = createSender(asAdministrator());
      await applyObject(send, path, { apiVersion: "v1", kind: "Service", metadata: { labels: { read: "yes" } } });
      const { metadata, ...fields } = await namespaces.team.find("Service", name);
      await applyObject(send, path, { ...fields, metadata: { annotations: metadata.annotations } });
      expect(await readReach()).toBe("team");
    });

    it("stays out after an administrator's restore, which says so", async () => {
      const { code, err } = await deleteAndRestore();
      expect(await readReach()).toBe("team");
      expect((await readGrant())?.isByLimitedUser).toBe(true);
      expect([code, err]).toEqual([0, expect.stringContaining("of the namespace shop, as before")]);
    });

    it("stays out after the dashboard's Undo of its deletion", async () => {
      const deleted = await namespaces.team.find("Service", name);
      await namespaces.fleet.test.send("DELETE", path);
      await recreateObject(createSender(asAdministrator()), deleted);
      expect(await readReach()).toBe("team");
    });

    it("joins when an administrator applies a file that asks for it", async () => {
      await applyObject(createSender(asAdministrator()), path, guest);
      expect(await readReach()).toBe("shop");
    });
  });

  it("that has joined shop is restored there, also after a user has changed it", async () => {
    await startShop();
    const created = await create(namespaces.shop.in("team"), guest);
    const request = { networks: [], ...networkRequest.read(created).value, containers: ["other"] };
    await namespaces.team.patch("Service", name, { metadata: { annotations: networkRequest.entry(request) } });
    expect((await readGrant())?.isByLimitedUser).toBe(true);
    const { code, err } = await deleteAndRestore();
    expect([code, await readReach()]).toEqual([0, "shop"]);
    expect(err).not.toContain("as before");
  });
});
