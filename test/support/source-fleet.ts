/** An API server with one ManifestSource, whose rounds the test starts. Reader, rights and store are the real ones. */

import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { manifestSourceResource } from "#capabilities/sources/contract/manifest-source.ts";
import type { SourcePorts } from "#capabilities/sources/leader/ports.ts";
import { SourceSync } from "#capabilities/sources/leader/source-sync.ts";
import { parseSource } from "#capabilities/sources/linux/parse-source.ts";
import type { SourceParser } from "#capabilities/sources/linux/source-content.ts";
import { sourceReader } from "#capabilities/sources/linux/source-reader.ts";
import { ApiClient } from "#client/api-client.ts";
import { SharedInformers } from "#client/shared-informers.ts";
import { fleetDate } from "#lib/dates.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { administrator, type Loose, TestApi } from "#test/support/apiserver/test-api.ts";

export const sourcesPath = "/apis/bramble.io/v1/namespaces/default/manifestsources";
/** Debian 13's program, which scripts/setup unpacks. */
export const kustomizeProgram = join(import.meta.dirname, "../../.tools/kustomize");
export const mergePatch = "application/merge-patch+json";

export const configMap = (name: string, value = "1") =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\ndata:\n  value: "${value}"\n`;

export type SourceFleet = Awaited<ReturnType<typeof openSourceFleet>>;

/**
 * The ServiceAccount `deployer` may do everything in the namespace `default`. By default the parser runs in this
 * process, which saves a second for each change.
 */
export async function openSourceFleet(parse: SourceParser = parseSource) {
  const api = await TestApi.open();
  const home = mkdtempSync(join(tmpdir(), "bramble-source-"));
  const directory = mkdtempSync(join(tmpdir(), "bramble-source-run-"));
  const ending = new AbortController();
  const { signal } = ending;
  const client = new ApiClient(api.api.asTransport(administrator));
  const environment = { clock: api.clock, random: seededRandom(1), log: silentLogger };
  const informers = new SharedInformers(client, environment);
  const sources = informers.for(manifestSourceResource);
  void informers.run(signal);
  const state = { board: "b1", whileSettling: () => {}, hasKustomize: true, canInstall: false };
  const kustomize = {
    find: () => (state.hasKustomize ? kustomizeProgram : undefined),
    async install() {
      state.hasKustomize = state.canInstall;
    },
  };
  const clock = {
    now: () => fleetDate(Date.now()),
    monotonicMs: () => 0,
    after(_delayMs: number, action: () => void) {
      state.whileSettling();
      setImmediate(action);
      return () => {};
    },
  };
  const ports: SourcePorts = {
    actAs: (account) => accountTransport(api.api, account),
    createSalt: randomUUID,
    openReader: async (uid, namespace) =>
      sourceReader({ directory, uid, namespace, board: state.board, clock, parse, kustomize }),
  };
  const syncs = new Map<string, SourceSync>();
  const create = async (path: string, object: object) => {
    const { status, body } = await api.send("POST", path, object);
    expect(status, body.message).toBe(201);
  };
  /** A RoleBinding in `default`, or else a ClusterRoleBinding. */
  const bind = (role: string, subject: object, isEverywhere = false) =>
    create(`/apis/rbac.authorization.k8s.io/v1/${isEverywhere ? "cluster" : "namespaces/default/"}rolebindings`, {
      metadata: { generateName: "binding-" },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: role },
      subjects: [subject],
    });
  const deployer = { kind: "ServiceAccount", name: "deployer", namespace: "default" };
  await create("/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "deployer" } });
  await bind("cluster-admin", deployer);
  const items = async (path: string): Promise<Loose[]> => (await api.get(path)).body.items;

  return {
    api,
    home,
    directory,
    state,
    create,
    bind,
    deployer,
    addSource: (spec: object, name = "fleet") =>
      create(sourcesPath, { metadata: { name }, spec: { serviceAccountName: "deployer", ...spec } }),
    change: (patch: object) => api.send("PATCH", `${sourcesPath}/fleet`, patch, mergePatch),
    /** Returns the reason and the message of the source's condition afterwards. */
    async round(name = "fleet"): Promise<string> {
      const source = await client.get(manifestSourceResource, { namespace: "default", name });
      await sources.whenCaughtUp(source.metadata.resourceVersion, signal);
      const context = { ...environment, client, informers };
      const sync = syncs.get(name) ?? (await SourceSync.open(context, ports, source, signal));
      syncs.set(name, sync);
      await sync.run(source, signal);
      const [{ reason, message }] = (await api.get(`${sourcesPath}/${name}`)).body.status.conditions;
      return `${reason}: ${message}`;
    },
    /** Accepts the revision that a condition's message names. */
    accept(said: string) {
      const annotations = { "bramble.io/accept": /accept=(\w+)$/.exec(said)?.[1] };
      return api.send("PATCH", `${sourcesPath}/fleet`, { metadata: { annotations } }, mergePatch);
    },
    /** Makes the status one of release 0.6.0, which records no files. */
    forgetFiles: () => api.send("PATCH", `${sourcesPath}/fleet/status`, { status: { files: null } }, mergePatch),
    /** The next leader has only what is stored. */
    async changeLeader(board = "b1") {
      for (const sync of syncs.values()) await sync.close();
      syncs.clear();
      state.board = board;
    },
    /** The value of each ConfigMap. */
    values: async () =>
      Object.fromEntries(
        (await items("/api/v1/namespaces/default/configmaps")).map(({ metadata, data }) => [
          metadata.name,
          data?.value,
        ]),
      ),
    events: async () =>
      (await items("/api/v1/namespaces/default/events")).map(({ reason, message }) => `${reason}: ${message}`),
    [Symbol.dispose]() {
      ending.abort();
      for (const each of [home, directory]) rmSync(each, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}
