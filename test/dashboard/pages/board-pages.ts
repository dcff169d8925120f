/** The pages of a board, of devices and of access, with their data. */
import type { Page } from "playwright-core";
import { tokenSecret } from "#api/board-token.ts";
import { accessGrants, buildGrant } from "#protocol/access/account-grants.ts";
import { buildBindingsPath } from "#protocol/access/bindings.ts";
import type { BoardHardware } from "#protocol/board-hardware.ts";
import { deviceNameAnnotation, deviceSecretPrefix, deviceSecretType } from "#protocol/dashboard-sign-in.ts";
import type { FixtureFleet } from "../fixture-fleet.ts";
import { sampleMarks } from "../sample-charts.ts";

const stick = {
  type: "serial",
  path: "/dev/ttyUSB0",
  links: [],
  description: "ITead Sonoff Zigbee Dongle",
  usb: { vendor: "10c4", product: "ea60", serial: "4a1f09", port: "1-1" },
};
const camera = {
  type: "video",
  path: "/dev/video0",
  links: [],
  description: "<b>HD</b> Webcam",
  usb: { vendor: "046d", product: "0825", port: "1-2" },
};
const voters = ["pi-1", "pi-2", "pi-3"].map((node, index) => ({
  id: `${node}.00000001`,
  node,
  address: `10.0.0.${index}:8883`,
  role: "voter",
  leader: index === 0,
  matchIndex: 9,
}));
const certificate = { key: "ab".repeat(32), user: "admin", groups: ["system:masters"], voter: "pi-1", isCaller: false };
const hardware: BoardHardware = {
  model: "Raspberry Pi 4 Model B Rev 1.4",
  revision: "c03114",
  processor: "4 × Cortex-A72",
  memoryBytes: 4 * 1024 ** 3,
  system: "Debian GNU/Linux 12 (bookworm)",
  kernel: "6.6.51+rpt-rpi-v8",
  disks: [{ name: "mmcblk0", model: "SC32G", sizeBytes: 29 * 1024 ** 3, mounts: ["/", "/boot/firmware"] }],
  usb: [{ id: "2109:3431", name: "USB2.0 Hub" }],
  wifi: [{ interface: "wlan0", network: "barn", signalDbm: -58, megahertz: 2437 }],
  notes: [],
};

export const boardAnswers: Readonly<Record<string, unknown>> = {
  ...Object.fromEntries(
    [1, 2, 3, 4, 5, 6].map((number) => [
      `/api/v1/nodes/pi-${number}/proxy/devices`,
      { devices: number === 4 ? [stick, camera] : [] },
    ]),
  ),
  "/bramble/v1/history": sampleMarks(),
  "/api/v1/nodes/pi-1/proxy/hardware": hardware,
  "/api/v1/nodes/pi-4/proxy/hardware": hardware,
  "/bramble/v1/voters": { fleet: "test", term: 4, leaderApi: "10.0.0.0:6443", voters, invited: [] },
  "/bramble/v1/overview": {
    applications: [],
    attention: [],
    claims: [{ namespace: "default", name: "recordings", node: "pi-4", copies: [] }],
  },
  "/bramble/v1/certificates": {
    voters: ["pi-1"],
    certificates: [{ ...certificate, since: "2026-01-01T00:00:00Z", expires: "2036-01-01T00:00:00Z" }],
  },
};

export async function fillBoard(fixture: FixtureFleet): Promise<void> {
  // Another page may have created the Node.
  await fixture.https.fleet.send("POST", "/api/v1/nodes", { metadata: { name: "pi-4" } });
  const labels = { app: "doorbell" };
  const limits = { "devices.bramble.io/coordinator": "1", "devices.bramble.io/bell": "1" };
  const containers = [{ name: "doorbell", image: "doorbell:1", resources: { limits } }];
  await fixture.create("/apis/apps/v1/namespaces/default/daemonsets", {
    metadata: { name: "doorbell" },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { nodeSelector: { place: "porch" }, containers } },
    },
  });
  const configMaps = "/api/v1/namespaces/default/configmaps";
  await fixture.create(configMaps, { metadata: { name: "doorbell" }, data: { VOLUME: "3" } });
  await fixture.create(configMaps, {
    metadata: {
      name: "doorbell-porch",
      labels: { "bramble.io/variant-of": "doorbell" },
      annotations: { "bramble.io/nodes": "place=porch" },
    },
    data: { VOLUME: "9" },
  });
  const { port: _, ...usb } = stick.usb;
  const device = await fixture.create("/apis/bramble.io/v1/devices", {
    metadata: { name: "coordinator" },
    spec: { usb },
  });
  await fixture.setStatus("/apis/bramble.io/v1/devices/coordinator", device, { nodes: ["pi-4"] });
}

async function fillAccess(fixture: FixtureFleet): Promise<void> {
  const grants = [
    buildGrant(accessGrants, "work-laptop", { kind: "ClusterRole", name: "cluster-admin" }),
    buildGrant(accessGrants, "kitchen-tablet", { kind: "ClusterRole", name: "view", namespace: "default" }),
  ];
  await fixture.create("/api/v1/namespaces", { metadata: { name: accessGrants.namespace } });
  for (const { account, binding } of grants) {
    await fixture.create(`/api/v1/namespaces/${accessGrants.namespace}/serviceaccounts`, account);
    await fixture.create(buildBindingsPath(binding.metadata.namespace), binding);
  }
  const terms = { expiresMs: Date.now() + 86_400_000, voter: false, description: "for the barn" };
  await fixture.create(
    "/api/v1/namespaces/kube-system/secrets",
    tokenSecret({ id: "k3x9ab", secret: "a".repeat(16) }, terms),
  );
}

export async function fillBrowsers(fixture: FixtureFleet): Promise<void> {
  for (const [id, name] of Object.entries({ x7k2p: "Firefox on Linux", m4q9d: "Safari on iPhone" })) {
    await fixture.create("/api/v1/namespaces/default/secrets", {
      metadata: { name: `${deviceSecretPrefix}${id}`, annotations: { [deviceNameAnnotation]: name } },
      type: deviceSecretType,
    });
  }
}

export async function addLabel(page: Page, name: string, value: string): Promise<void> {
  await page.getByRole("button", { name: "Edit labels" }).click();
  await page.getByLabel("Name", { exact: true }).last().fill(name);
  await page.getByLabel("Value", { exact: true }).last().fill(value);
}

const ofBoards = { fill: fillBoard, answers: boardAnswers, emptyAnswers: boardAnswers };
const ofAccess = { fill: fillAccess, answers: boardAnswers };

export const boardPages = [
  { name: "board", hash: "#/boards/pi-1", ...ofBoards },
  {
    name: "board-changes",
    hash: "#/boards/pi-4",
    ...ofBoards,
    async prepare(page: Page) {
      await page.getByRole("button", { name: "Remove", exact: true }).click();
      await addLabel(page, "place", "porch");
      await page.getByRole("list", { name: "Planned changes" }).waitFor();
    },
  },
  {
    name: "hardware",
    hash: "#/hardware",
    ...ofBoards,
    prepare: (page: Page) => page.getByRole("table", { name: "Plugged devices" }).waitFor(),
  },
  {
    name: "name-device",
    hash: "#/hardware/pi-4/%2Fdev%2Fvideo0",
    ...ofBoards,
    prepare: (page: Page) => page.getByLabel("Name", { exact: true }).fill("porch-camera"),
  },
  {
    name: "access",
    hash: "#/access",
    ...ofAccess,
    prepare: (page: Page) => page.getByRole("button", { name: "New link" }).first().click(),
  },
  {
    name: "give-access",
    hash: "#/access/new",
    ...ofAccess,
    async prepare(page: Page) {
      await page.getByLabel("Name", { exact: true }).fill("guest");
      await page.getByLabel("Rights", { exact: true }).selectOption("edit");
      await page.getByLabel("Where").selectOption("default");
    },
  },
];
