/**
 * A pod follows its device to another board.
 * The device is a file with a number that no driver has: opening it fails either for that, or for lack of the right.
 *
 * @module-tag long
 */
import { dirname } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { podsOn } from "./fleet-view.ts";
import { type Lab, upLab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { openBrowser } from "./lab-browser.ts";
import { removeLab } from "./remove-lab.ts";

const name = "test-devices";
const stick = "/dev/stick";
const timeout = { timeout: 60_000, interval: 500 };
const mayOpen = "No such device or address";

let lab: Lab;

const shell = (board: string, script: string) =>
  lab.on(board)(["bash", "-ec", `PATH=$PATH:${dirname(brambleProgram)}; exec 2>&1; ${script}`]);
const plug = (board: string, minor: number) => shell(board, `mknod -m 600 ${stick} c 60 ${minor}`);
const unplug = (board: string) => shell(board, `rm ${stick}`);
const apply = (object: object) => shell("b1", `bramble apply -f - <<'END'\n${JSON.stringify(object)}\nEND`);
const inPod = (line: string) => lab.kubectl(["exec", "deployment/zigbee", "--", "sh", "-c", `${line} 2>&1 || true`]);

const container = {
  name: "main",
  image: "bramble/hello:1",
  command: ["sleep", "86400"],
  securityContext: { runAsUser: 1234 },
  resources: { limits: { "devices.bramble.io/zigbee": 1 } },
};

beforeAll(async () => {
  await removeLab(name);
  lab = await upLab({ name, boards: 2, voters: 1, bramble: true, say: () => {} });
});
afterAll(() => removeLab(name));

it("says why a pod waits, until its device has a name", async () => {
  await lab.kubectl(["label", "namespace", "default", "pod-security.kubernetes.io/enforce=baseline"]);
  const metadata = { labels: { app: "zigbee" }, annotations: { "devices.bramble.io/zigbee": "/dev/ttyACM0" } };
  const warnings = await apply({
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "zigbee" },
    spec: { selector: { matchLabels: metadata.labels }, template: { metadata, spec: { containers: [container] } } },
  });
  expect(warnings).toMatch(/there is no Device zigbee.*\n.*set spec.strategy.type to Recreate/);
  const described = () => lab.kubectl(["describe", "pods"]);
  await expect.poll(described, timeout).toContain("there is no Device zigbee");
  await shell("b1", `bramble devices name zigbee ${stick} --anywhere`);
  await expect.poll(described, timeout).toContain("No board offers the Device zigbee");
  await expect.poll(() => shell("b1", "bramble status || true"), timeout).toContain("The device zigbee is missing");
  expect(await shell("b1", "bramble devices")).toMatch(/missing +zigbee +no board has/);
});

it("runs it beside the device, which any user may open", async () => {
  await plug("b1", 0);
  await podsOn(lab, "zigbee", ["b1"]);
  expect(await inPod("cat /dev/ttyACM0")).toContain(mayOpen);
  await expect.poll(() => shell("b1", "bramble status || true"), timeout).not.toContain("is missing");
});

it("keeps it from a pod of another namespace that names the board", async () => {
  await lab.kubectl(["create", "namespace", "guests"]);
  const metadata = { name: "guest", namespace: "guests" };
  const warnings = await apply({
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec: { nodeName: "b1", containers: [container] },
  });
  const refusal = "the namespace guests may not use the Device zigbee";
  expect(warnings).toContain(refusal);
  await expect
    .poll(
      () =>
        lab.kubectl(["get", "pod", "-n", "guests", "guest", "-o", "yaml"]).then((text) => text.replace(/\s+/g, " ")),
      timeout,
    )
    .toContain(refusal);
  await lab.kubectl(["delete", "pod", "-n", "guests", "guest"]);
});

it("moves it to the board where the device is plugged in next", async () => {
  await unplug("b1");
  await plug("b2", 1);
  const beganMs = performance.now();
  await podsOn(lab, "zigbee", ["b2"]);
  const tookSeconds = (performance.now() - beganMs) / 1_000;
  console.log(`devices: the pod had followed its device, and the old one was gone, after ${tookSeconds.toFixed(1)} s`);
  expect(tookSeconds).toBeLessThan(30);
  expect(await inPod("cat /dev/ttyACM0")).toContain(mayOpen);
  expect(await lab.kubectl(["get", "devices"])).toMatch(/zigbee +b2 /);
});

it("gives it back under another number on a board without a link", async () => {
  await lab.unplug("b2");
  await unplug("b2");
  await plug("b2", 2);
  const listed = async () => {
    const id = await lab.docker("b2", "ps", "--quiet", "--filter", "label=bramble.io/devices");
    return lab.docker("b2", "exec", id.trim(), "ls", "-l", "/dev/ttyACM0");
  };
  await expect.poll(listed, timeout).toMatch(/^crw-rw-rw- .* 60, +2 /);
  await lab.plug("b2");
});

it("shows a board's devices in the dashboard", async () => {
  await using browser = await openBrowser(lab);
  const { page, complaints } = await browser.page();
  const [link = ""] = /https:\S+#code=\w+/.exec(await shell("b1", "bramble dashboard")) ?? [];
  await page.goto(link);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("link", { name: "b1", exact: true }).first().click();
  // The machine that runs the lab may have none.
  await page.getByRole("table", { name: "Devices of b1" }).or(page.getByText("This board has no USB")).waitFor();
  expect(complaints).toEqual([]);
});
