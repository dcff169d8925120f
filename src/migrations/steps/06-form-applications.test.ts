import { afterEach, beforeEach, expect, it } from "vitest";
import { apiPath, pathOfObject, resourceOfKind } from "#api/api-path.ts";
import type { SendRequest } from "#api/send-request.ts";
import { appNameLabel } from "#capabilities/compose/contract/annotations.ts";
import { applyProject } from "#capabilities/compose/contract/apply/apply-project.ts";
import { readKeptProject } from "#capabilities/compose/contract/kept-project.ts";
import { readEdited } from "#capabilities/deploy/dashboard/read-edited.ts";
import { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { readFormObjects } from "#test/support/form-objects.ts";
import { formApplications } from "./06-form-applications.ts";

const names = ["diary", "plain", "meter", "finder"];
const core = "/api/v1/namespaces/default";
let fleet: SmallFleet;
const send: SendRequest = async (request) => successBody(await fleet.client.transport.request(request));
const get = async (path: string): Promise<Loose> => (await fleet.test.get(path)).body;

async function create(objects: readonly Loose[]): Promise<void> {
  for (const body of objects) {
    const path = apiPath({ resource: resourceOfKind(body.kind), namespace: "default" });
    await send({ method: "POST", path, query: { fieldManager: "bramble-create" }, body });
  }
  await fleet.pass(2_000);
}

/** The uid and the content of everything that decides how the applications run. */
async function readRunning() {
  const pods: Loose[] = (await get(`${core}/pods`)).items;
  const objects = await Promise.all(names.flatMap(readFormObjects).map((object) => get(pathOfObject(object))));
  return [...pods, ...objects].map(({ metadata, spec, data }) => [metadata.uid, spec, data]);
}

function openForm(name: string) {
  return readEdited(send, { namespace: "default", resource: resourceOfKind(readFormObjects(name).at(-1).kind), name });
}

async function applyKeptFile(name: string, edit = (text: string) => text): Promise<void> {
  const kept = readKeptProject(await get(`${core}/secrets/default.${name}-compose-file`));
  const inputs = kept?.withMain(new TextEncoder().encode(edit(new TextDecoder().decode(kept.main))));
  if (inputs === undefined) throw new Error(`${name} has no kept file`);
  const session: Loose = { request: send, io: { err() {}, out() {}, random: fleet.environment.random } };
  const options = { ...inputs.options, namespace: "default" };
  await applyProject(session, { ...inputs, options }, { isTrusted: true, async consent() {} });
}

beforeEach(async () => {
  fleet = await SmallFleet.start(["pi-1", "pi-2"]);
});
afterEach(() => fleet.stop());

it("gives each application a Compose file, whichever write the power cut follows, and changes no pod", async () => {
  await create(names.flatMap(readFormObjects));
  const before = await readRunning();
  expect((await get(`${core}/pods`)).items).toHaveLength(6);
  const { transport } = fleet.client;
  let isDone = false;
  // Each run gets one write further than the last.
  for (let allowed = 1; !isDone; allowed += 1) {
    let writes = 0;
    const cutOff = new ApiClient({
      ...transport,
      async request(request, signal) {
        if (request.method !== "GET" && ++writes > allowed) throw new RangeError("the power is off");
        return transport.request(request, signal);
      },
    });
    isDone = await formApplications.migrateState(cutOff).then(
      () => true,
      (error: unknown) => (error instanceof RangeError ? false : Promise.reject(error)),
    );
  }
  await fleet.pass(5_000);
  expect(await readRunning()).toEqual(before);
  for (const name of names) expect(await openForm(name)).toMatchObject({ form: { name } });
}, 60_000);

it("keeps Services, selectors and claims at the first edit, and drops what the file no longer has", async () => {
  await create(names.flatMap(readFormObjects));
  await formApplications.migrateState(fleet.client);
  await fleet.test.send(
    "PATCH",
    `${core}/configmaps/diary`,
    { data: { ROOM: "barn" } },
    "application/merge-patch+json",
  );
  const variables = [{ value: "barn" }, { name: "WORD", value: 'it\'s "$secret"', isSecret: true }];
  expect(await openForm("diary")).toMatchObject({ form: { variables } });
  for (const name of names) {
    await applyKeptFile(name);
    for (const object of readFormObjects(name).filter(({ spec }) => spec !== undefined)) {
      const { template, ...spec } = object.spec;
      const live = await get(pathOfObject(object));
      expect(live.spec).toMatchObject(spec);
      if (template !== undefined)
        expect(live.spec.template.metadata.labels).toEqual({ ...template.metadata.labels, [appNameLabel]: name });
    }
  }
  await applyKeptFile("diary", (text) => text.replace(/ +- "?5300.*\n/, ""));
  const { spec } = (await get("/apis/apps/v1/namespaces/default/deployments/diary")).spec.template;
  expect(spec.volumes).toEqual([{ name: "diary", persistentVolumeClaim: { claimName: "diary" } }]);
  expect(spec.containers[0].envFrom).toEqual([{ secretRef: { name: "diary-environment" } }]);
  expect((await get(`${core}/services/diary`)).spec.ports).toMatchObject([{ port: 3100 }]);
  await applyKeptFile("plain", (text) => text.replace(/ +expose:\n.*\n/, ""));
  expect((await fleet.test.get(`${core}/services/plain`)).status).toBe(404);
}, 60_000);

it("closes a port that the very first edit removes", async () => {
  await create(readFormObjects("diary"));
  await formApplications.migrateState(fleet.client);
  await applyKeptFile("diary", (text) => text.replace(/ +- "?5300.*\n/, ""));
  expect((await get(`${core}/services/diary`)).spec.ports).toMatchObject([{ port: 3100 }]);
}, 60_000);

it("leaves an application alone that the form cannot show, or that comes from git", async () => {
  const changed = readFormObjects("plain").at(-1);
  changed.spec.template.spec.containers[0].livenessProbe = { exec: { command: ["true"] } };
  const ofSource = readFormObjects("meter").at(-1);
  ofSource.metadata.annotations["bramble.io/source"] = "default/farm";
  await create([changed, ofSource]);
  await formApplications.migrateState(fleet.client);
  for (const object of [changed, ofSource])
    expect((await get(pathOfObject(object))).metadata.labels).toEqual(object.metadata.labels);
  expect((await get(`${core}/secrets`)).items).toEqual([]);
});
