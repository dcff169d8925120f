/** Which services get a new build, with the command, against an API server in this process. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { fullImageName } from "#api/rules/images/image-name.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { listTemplateChanges } from "#capabilities/rollouts/contract/history/template-changes.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

const file = `name: cold
services:
  sensor: {image: cold/app, build: {context: ., tags: [cold/app:stable, registry.example/app:1]}, profiles: [maker]}
  same: {image: cold/app}
  spelt: {image: "docker.io/cold/app:latest"}
  tagged: {image: "cold/app:stable"}
  mounts: {image: nginx, volumes: [{type: image, source: cold/app, target: /www}]}
  tool: {build: ., profiles: [maker]}
  named: {image: docker.io/library/cold-tool}
  other: {image: "cold/app:old"}
`;

let home: string;
let fleet: TestApi;
let builds: number;
let loads: string[];

async function buildImage(): Promise<void> {
  builds += 1;
}

async function loadBuiltImage(_session: unknown, _files: unknown, image: string): Promise<void> {
  loads.push(image);
  const digest = `sha256:${`${builds}`.padStart(64, "0")}`;
  const path = "/apis/bramble.io/v1/loadedimages";
  const name = loadedImageName(image);
  const platforms = [{ architecture: "arm64", layers: [{ diffID: digest, digest, size: 1 }] }];
  await fleet.send("DELETE", `${path}/${name}`, {});
  const spec = { image: fullImageName(image), digest, size: 1, receivedBy: "b1", platforms };
  expect(await fleet.send("POST", path, { metadata: { name }, spec })).toMatchObject({ status: 201 });
}

/** Runs `compose up`, and lists the services that it changes. */
async function listChangedBy(options: string): Promise<readonly string[]> {
  const connect = async () => connectionTo(fleet.api.asTransport(administrator));
  const actions = { connect, loadBuiltImage, buildImage };
  const { code, out, err } = await brambleCommand(`compose -f ${home} up ${options}`, { actions });
  expect(code, err).toBe(0);
  return Array.from(out.matchAll(/^(\S+) changed$/gm), ([, name = ""]) => name).sort();
}

beforeEach(async () => {
  fleet = await TestApi.open();
  home = mkdtempSync(join(tmpdir(), "bramble-compose-"));
  builds = 0;
  loads = [];
  changeFiles(home, { "compose.yaml": file });
  await listChangedBy("--profile maker");
});
afterEach(() => rmSync(home, { recursive: true }));

it("gives a new build to every service that uses its image, by any name", async () => {
  expect(loads).toEqual(["cold/app:latest", "cold/app:stable", "cold-tool:latest"]);
  const changed = await listChangedBy("--profile maker");
  expect(changed).toEqual(["mounts", "named", "same", "sensor", "spelt", "tagged", "tool"]);
});

it("changes nothing at an apply without a build, also if the services with `build` are not active", async () => {
  expect(await listChangedBy("--profile maker --no-build")).toEqual([]);
  expect(await listChangedBy("")).toEqual([]);
});

it("gives the build to the named service, and to the others at the next apply", async () => {
  expect(await listChangedBy("--profile maker same")).toEqual(["same"]);
  expect(await listChangedBy("--no-build")).toEqual(["mounts", "named", "spelt", "tagged"]);
});

it("lets the history tell a new build from new values", async () => {
  const readTemplate = async () =>
    (await fleet.get("/apis/apps/v1/namespaces/cold/deployments/sensor")).body.spec.template;
  const before = await readTemplate();
  await listChangedBy("--profile maker");
  expect(listTemplateChanges(before, await readTemplate(), undefined)).toEqual(["build changed"]);
});
