import { describe, expect, it } from "vitest";
import { readBoardFacts } from "./board-facts.ts";

describe("readBoardFacts", () => {
  it("says what every Node must say", async () => {
    const facts = await readBoardFacts("/");
    expect(facts.cpuCount).toBeGreaterThan(0);
    expect(facts.memoryBytes).toBeGreaterThan(64 * 1024 * 1024);
    expect(facts.storageBytes).toBeGreaterThan(0);
    expect(["amd64", "arm64", "arm"]).toContain(facts.arch);
    expect(facts.kernelVersion).toMatch(/^\d+\.\d+/);
    for (const address of facts.addresses) expect(address).toMatch(/^\d+\.\d+\.\d+\.\d+$/);
  });

  it("takes a Raspberry Pi's name and serial number from its kernel", async () => {
    const facts = await readBoardFacts(
      "/",
      boardWith({
        "/proc/device-tree/model": "Raspberry Pi 4 Model B Rev 1.4\0",
        "/proc/cpuinfo":
          "processor\t: 0\n\nRevision\t: c03114\nSerial\t\t: 10000000a1b2c3d4\nModel\t\t: Raspberry Pi 4\n",
        "/etc/machine-id": "3D1219C7C4C5404AAA1F6D2A48ADFDA4\n",
        "/etc/os-release": 'PRETTY_NAME="Debian GNU/Linux 12 (bookworm)"\nNAME="Debian GNU/Linux"\n',
      }),
    );
    expect(facts).toMatchObject({
      model: "Raspberry Pi 4 Model B Rev 1.4",
      systemUuid: "10000000a1b2c3d4",
      machineId: "3d1219c7c4c5404aaa1f6d2a48adfda4",
      osImage: "Debian GNU/Linux 12",
    });
  });

  it("takes another machine's from its firmware", async () => {
    const facts = await readBoardFacts(
      "/",
      boardWith({
        "/sys/class/dmi/id/sys_vendor": "LENOVO\n",
        "/sys/class/dmi/id/product_name": "10T8S0VN00\n",
        "/sys/class/dmi/id/product_uuid": "4C4C4544-0042-4410\n",
        "/usr/lib/os-release": "NAME=Alpine\nVERSION_ID=3.20\n",
      }),
    );
    expect(facts).toMatchObject({
      model: "LENOVO 10T8S0VN00",
      systemUuid: "4c4c4544-0042-4410",
      osImage: "Alpine 3.20",
    });
  });

  it.each([
    { kernel: "Y", programs: ["apparmor_parser"], hasAppArmor: true },
    { kernel: "Y", programs: [], hasAppArmor: false },
    { kernel: "N", programs: ["apparmor_parser"], hasAppArmor: false },
  ])("counts AppArmor only with both its halves: $kernel and $programs", async ({ kernel, programs, hasAppArmor }) => {
    const files = boardWith({ "/sys/module/apparmor/parameters/enabled": `${kernel}\n` });
    const facts = await readBoardFacts("/", files, (program) => programs.some((each) => each === program));
    expect(facts.hasAppArmor).toBe(hasAppArmor);
  });

  it("has no model where the firmware holds its maker's placeholders", async () => {
    const facts = await readBoardFacts(
      "/",
      boardWith({
        "/sys/class/dmi/id/sys_vendor": "To Be Filled By O.E.M.\n",
        "/sys/class/dmi/id/product_name": "Default string\n",
      }),
    );
    expect(facts.model).toBeUndefined();
    expect(facts.osImage).toBe("Linux");
    expect(facts.hasAppArmor).toBe(false);
  });
});

function boardWith(files: Readonly<Record<string, string>>): (path: string) => Promise<string> {
  return async (path) => files[path] ?? "";
}
