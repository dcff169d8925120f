/**
 * A metered site of two boards, one with Podman, gets new versions as one difference each, and the commands say the price.
 *
 * @module-tag long
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import {
  dockerArchive,
  file,
  makeImage,
  noise,
  shellLayer,
} from "#test/support/capabilities/images/board/made-image.ts";
import { registryPassword } from "#test/support/docker-registry.ts";
import { type Lab, upLab } from "./lab.ts";
import { startLabRegistry } from "./lab-registry.ts";
import { addLabUser, type LabUser } from "./lab-user.ts";
import { removeLab } from "./remove-lab.ts";
import { sampleWorkload } from "./sample-manifests.ts";
import { eventually } from "./wait-until.ts";

const name = "test-differences";
let lab: Lab;
let user: LabUser;

beforeAll(async () => {
  await removeLab(name);
  const runOptions = { b2: ["--metered"], b3: ["--metered"] };
  const boards = { boards: 3, voters: 1, sites: 1, systems: [], engines: ["b3=podman"], runOptions };
  lab = await upLab({ name, ...boards, bramble: true, empty: true, say: () => {} });
  user = await addLabUser(lab, "shop");
});
afterAll(() => removeLab(name));

/** The upper layer has about 9 MB when compressed. */
function makeVersion(app: string, version: number) {
  const files = Array.from({ length: 400 }, (_, at) =>
    file(`${app}-${at}`, noise(`${app} ${at}`, 20_000).toString("hex")),
  );
  return makeImage([shellLayer(), [...files, file("version", `${version}`)]], undefined, 9);
}

/** Returns what `rollout status` prints. */
async function runAtSite(app: string, image: string): Promise<string> {
  const pod = { nodeSelector: { "bramble.io/site": "s1" }, imagePullSecrets: [{ name: "farm" }] };
  const workload = sampleWorkload("DaemonSet", app, { container: { image }, pod });
  await lab.kubectl(["apply", "-n", "shop", "--validate=false", "-f", "-"], JSON.stringify(workload));
  return user.bramble(`rollout status -n shop daemonset/${app}`);
}

async function expectSecondVersionForFewBytes(app: string, update: () => Promise<string>): Promise<void> {
  const before = await lab.bytes("s1");
  expect(await update()).toMatch(/^ {2}s1: [\d.]+ kB instead of [89](\.\d+)? MB$/m);
  expect((await lab.bytes("s1")).received - before.received).toBeLessThan(1e6);
  for (const { metadata } of await user.readyPods(2, `app=${app}`))
    expect(await user.kubectl(`exec ${metadata.name} -- cat /version`)).toBe("2");
}

it("a private registry's image comes from the voter, which runs no such pod", async () => {
  const registry = await startLabRegistry(lab);
  onTestFinished(() => registry.stop());
  await user.kubectl(
    `create secret docker-registry farm --docker-server=${registry.host} --docker-username=farm --docker-password=${registryPassword}`,
  );
  const second = await makeVersion("kiosk", 2);
  await registry.upload(await makeVersion("kiosk", 1), "kiosk:1");
  await registry.upload(second, "kiosk:2");
  await runAtSite("kiosk", `${registry.host}/kiosk:1`);
  await expectSecondVersionForFewBytes("kiosk", () => runAtSite("kiosk", `${registry.host}/kiosk:2`));
  for (const { status } of await user.readyPods(2, "app=kiosk"))
    expect(status.containerStatuses?.[0]?.imageID).toContain(second.root.digest);
  // Only one board has used the uplink for the layer.
  await eventually(async () => expect(await user.bramble("uplink")).toMatch(/^together .* [89](\.\d+)? MB$/m));
});

it("a loaded image comes as a difference, as its load has estimated", async () => {
  const load = async (version: number) => {
    writeFileSync(
      join(user.folder, "till.tar"),
      await dockerArchive(await makeVersion("till", version), `till:${version}`),
    );
    return user.bramble("image load till.tar");
  };
  expect(await load(1)).toContain("(no earlier build is there)");
  await runAtSite("till", "till:1");
  await expectSecondVersionForFewBytes("till", async () => {
    expect(await load(2)).toMatch(/^ {2}s1: [\d.]+ kB instead of/m);
    return runAtSite("till", "till:2");
  });
});
