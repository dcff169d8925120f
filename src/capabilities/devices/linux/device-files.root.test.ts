/** The layout of sysfs is that of a Raspberry Pi 4. The device files are real ones, and are never opened. */
import { mkdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { type FakeRoot, fakeRoot } from "#test/support/platform/host/fake-root.ts";
import { boardDeviceFiles } from "./device-files.ts";

const hub = "platform/scb/fd500000.pcie/pci0000:00/0000:00:00.0/0000:01:00.0/usb1/1-1";
const hostileName = 'Stick "one"\n<b>two</b>';

/** Name below `/dev`, number, and directory below `/sys/devices`. */
const nodes = [
  ["ttyUSB0", "188:0", `${hub}/1-1.2/1-1.2:1.0/ttyUSB0/tty/ttyUSB0`],
  ["ttyACM0", "166:0", `${hub}/1-1.3/1-1.3:1.10/tty/ttyACM0`],
  ["video1", "81:1", `${hub}/1-1.4/1-1.4:1.0/video4linux/video1`],
  ["video0", "81:0", `${hub}/1-1.4/1-1.4:1.0/video4linux/video0`],
  ["bus/usb/001/002", "189:1", hub],
  ["bus/usb/001/003", "189:2", `${hub}/1-1.1`],
  ["bus/usb/001/004", "189:3", `${hub}/1-1.2`],
  ["ttyAMA0", "204:64", "platform/soc/fe201000.serial/tty/ttyAMA0"],
  ["ttyS1", "4:65", "platform/serial8250/tty/ttyS1"],
  ["tty1", "4:1", "virtual/tty/tty1"],
  ["gpiochip0", "254:0", "platform/soc/fe200000.gpio/gpiochip0"],
  ["i2c-1", "89:1", "platform/soc/fe804000.i2c/i2c-1/i2c-dev/i2c-1"],
  ["spidev0.0", "153:0", "platform/soc/fe204000.spi/spi_master/spi0/spi0.0/spidev/spidev0.0"],
  ["snd/controlC0", "116:0", "platform/soc/audio/sound/card0/controlC0"],
  ["snd/pcmC0D0p", "116:16", "platform/soc/audio/sound/card0/pcmC0D0p"],
  ["dri/card0", "226:0", "platform/gpu/drm/card0"],
  ["dri/renderD128", "226:128", "platform/v3dbus/fec00000.v3d/drm/renderD128"],
] as const;

const attributes = {
  [`${hub}/1-1:1.0/bInterfaceClass`]: "09",
  [`${hub}/1-1.1/1-1.1:1.0/bInterfaceClass`]: "08",
  [`${hub}/1-1.2/1-1.2:1.0/bInterfaceClass`]: "ff",
  [`${hub}/1-1.2/idVendor`]: "10c4",
  [`${hub}/1-1.2/idProduct`]: "ea60",
  [`${hub}/1-1.2/serial`]: "0001",
  [`${hub}/1-1.2/product`]: hostileName,
  [`${hub}/1-1.3/idVendor`]: "1a86",
  [`${hub}/1-1.3/idProduct`]: "55d4",
  "platform/serial8250/tty/ttyS1/type": "0",
};

let board: FakeRoot;
const files = () => boardDeviceFiles(board.path);

async function makeNode(name: string, ...number: string[]): Promise<void> {
  const path = join(board.path, "dev", name);
  await mkdir(dirname(path), { recursive: true });
  await runCommand(["mknod", "-m", "600", path, ...number]);
}

beforeAll(async () => {
  const texts = [
    ...Object.entries(attributes),
    ...nodes.map(([name, , directory]) => [`${directory}/uevent`, `DEVNAME=${name}`]),
  ];
  board = await fakeRoot(
    { ...Object.fromEntries(texts.map(([path, text]) => [`/sys/devices/${path}`, `${text}\n`])), "/dev/notes": "" },
    {
      links: {
        ...Object.fromEntries(
          nodes.map(([, number, directory]) => [`/sys/dev/char/${number}`, `../../devices/${directory}`]),
        ),
        "/dev/serial/by-id/usb-stick": "../../ttyUSB0",
        "/dev/dri/disk": "../sda",
        "/dev/dri/memory": "../mem",
        "/dev/dri/planted": "../shm/planted",
        "/dev/disk/by-id/card": "../../sda",
      },
    },
  );
  for (const [name, number] of nodes) await makeNode(name, "c", ...number.split(":"));
  await makeNode("sda", "b", "60", "300");
  await makeNode("mem", "c", "1", "1");
  await makeNode("shm/planted", "c", "60", "0");
});
afterAll(() => board.end());

it("lists each device once, without hubs, disks, consoles and ports that do not exist", async () => {
  const found = await files().scan();
  expect(found.map(({ type, path, files }) => `${type} ${path} ${files.map(({ path }) => basename(path))}`)).toEqual([
    "usb /dev/bus/usb/001/004 004",
    "graphics /dev/dri card0,renderD128",
    "gpio /dev/gpiochip0 gpiochip0",
    "i2c /dev/i2c-1 i2c-1",
    "sound /dev/snd controlC0,pcmC0D0p",
    "spi /dev/spidev0.0 spidev0.0",
    "serial /dev/ttyACM0 ttyACM0",
    "serial /dev/ttyAMA0 ttyAMA0",
    "serial /dev/ttyUSB0 ttyUSB0",
    "video /dev/video0 video0,video1",
  ]);
  expect(found.find(({ path }) => path === "/dev/ttyUSB0")).toMatchObject({
    description: hostileName,
    links: ["/dev/serial/by-id/usb-stick"],
    usb: { vendor: "10c4", product: "ea60", serial: "0001", port: "0000:01:00.0/1.2", interface: "00" },
  });
  const plain = { vendor: "1a86", product: "55d4", port: "0000:01:00.0/1.3", interface: "0a" };
  expect(found.find(({ path }) => path === "/dev/ttyACM0")?.usb).toEqual(plain);
});

it("gives a disk only by its own path, and nothing that any user could have put there", async () => {
  const folder = await files().read("/dev/dri");
  expect(folder.type === "folder" && [...folder.files.keys()]).toEqual(["card0", "renderD128"]);
  expect(await files().read("/dev/disk")).toMatchObject({
    why: "/dev/disk has only disks, which must be named one by one",
  });
  expect(await files().read("/dev/disk/by-id/card")).toMatchObject({ file: { path: "/dev/sda", number: "b 60 300" } });
  for (const path of ["/dev/dri/planted", "/dev/notes"]) expect((await files().read(path)).type).toBe("unusable");
  expect(await files().read("/dev/ttyUSB7")).toEqual({ type: "missing" });
});

it("notices a file that comes, and copies it for any user into a directory of root's", async () => {
  const before = files().changeMark(["/dev/late"]);
  expect(files().changeMark(["/dev/late"])).toBe(before);
  await makeNode("late", "c", "60", "1");
  expect(files().changeMark(["/dev/late"])).not.toBe(before);
  const content = await files().read("/dev/late");
  const copy = content.type === "file" ? await files().copy(content.file, join(board.path, "copies")) : "";
  const [own, directory, original] = await Promise.all(
    [copy, dirname(copy), join(board.path, "dev/late")].map((path) => stat(path)),
  );
  expect([own?.rdev, own?.mode, directory?.mode]).toEqual([original?.rdev, 0o20666, 0o40700]);
});
