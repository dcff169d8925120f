import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { hookScript } from "./card-scripts.ts";
import { editBootFile } from "./edit-boot-file.ts";
import { type Card, planCard } from "./plan-card.ts";

type Files = Readonly<Record<string, string | Uint8Array>>;

const userData = "#cloud-config\nhostname: küche\nruncmd:\n  - [ rfkill, unblock, wifi ]\n";
const cloudInit = { "config.txt": "", "meta-data": "instance-id: rpi-imager-1\n", "user-data": userData };
const firstRun =
  "systemd.run=/boot/firstrun.sh systemd.run_success_action=reboot systemd.unit=kernel-command-line.target";

function cardWith(files: Files): Card {
  const entries = Object.entries(files).map(([name, content]) => [name, Buffer.from(content)] as const);
  return { path: "/media/bootfs", names: Object.keys(files), files: new Map(entries) };
}

function prepared(files: Files): Files {
  return {
    ...files,
    ...Object.fromEntries(planCard(cardWith(files)).files.map(({ name, content }) => [name, content])),
  };
}

describe("a card with cloud-init", () => {
  it.each([
    ["with its own runcmd", userData],
    ["with CRLF", userData.replaceAll("\n", "\r\n")],
    ["that is a script", "#!/bin/sh\necho hello\n"],
    ["that is empty", ""],
    ["that is compressed", gzipSync(userData)],
  ])("keeps a user-data %s untouched", (_, content) => {
    const { files, notes } = planCard(cardWith({ ...cloudInit, "user-data": content }));
    expect(files.map(({ name }) => name)).toEqual(["vendor-data"]);
    expect(notes).toEqual([]);
  });

  it.each([
    ["a byte-order mark", Buffer.from(`\uFEFF${userData.replaceAll("\n", "\r\n")}`), userData],
    ["UTF-16", Buffer.from(`\uFEFF${userData}`, "utf16le"), userData],
    ["CRLF in a script", Buffer.from("#!/bin/sh\r\necho hello\r\n"), "#!/bin/sh\necho hello\n"],
  ])("makes a user-data with %s readable, and keeps the original", (_, saved, text) => {
    const once = prepared({ ...cloudInit, "user-data": saved, "user-data.original": "older" });
    expect(once).toMatchObject({ "user-data": text, "user-data.original": "older", "user-data.original-2": saved });
    expect(prepared(once)).toEqual(once);
  });

  it("warns of a user-data that cloud-init would ignore", () => {
    const { notes } = planCard(cardWith({ ...cloudInit, "user-data": "#cloud-config\nusers:\n\t- pi\n" }));
    expect(notes).toEqual([expect.stringContaining("user-data is not valid YAML (line 3)")]);
  });

  it.each(["cmdline.txt", "current/cmdline.txt"])("enables the memory cgroup in %s", (name) => {
    expect(prepared({ ...cloudInit, [name]: "rootwait ds=nocloud;i=rpi-imager-1\r\n" })[name]).toBe(
      "rootwait ds=nocloud;i=rpi-imager-1 cgroup_enable=memory cgroup_memory=1\n",
    );
  });
});

describe("a card with Imager's firstrun.sh", () => {
  it("gains one line in it, and parameters that the script does not delete", () => {
    const once = prepared({ "cmdline.txt": `rootwait ${firstRun}`, "firstrun.sh": "#!/bin/bash\nset +e\nexit 0\n" });
    expect(once["firstrun.sh"]).toMatch(/^#!\/bin\/bash\nif .*\/hook\.sh.*\nset \+e\nexit 0\n$/);
    expect(once["cmdline.txt"]).toBe(`rootwait cgroup_enable=memory cgroup_memory=1 ${firstRun}\n`);
    expect(prepared(once)).toEqual(once);
  });

  it("can be prepared again after a failed first start, when that script is gone", () => {
    const card = cardWith({ "config.txt": "", "bramble-install": "", "bramble-install/hook.sh": hookScript });
    expect(planCard(card).files).toEqual([]);
  });
});

describe("a card that would not install Bramble", () => {
  it.each<[Files, string]>([
    [{ "holiday.jpg": "" }, "is not a boot partition"],
    [{ "config.txt": "", "cmdline.txt": "rootwait" }, "has neither cloud-init's"],
    [{ "config.txt": "", "cmdline.txt": "rootwait", "firstrun.sh": "#!/bin/sh\n" }, "has neither cloud-init's"],
    [{ "cmdline.txt": firstRun, "firstrun.sh": "#!/usr/bin/python3\n" }, "is not a shell script"],
    [{ ...cloudInit, "kernel7.img": "" }, "32-bit"],
    [{ ...cloudInit, "vendor-data": "#cloud-config\n" }, "a vendor-data of its own"],
    [{ ...cloudInit, "user-data": "#cloud-config\nvendor_data: {enabled: no}\n" }, "restricts vendor_data"],
    [{ ...cloudInit, "user-data": Buffer.from(userData, "latin1") }, "save the file as UTF-8 (line 2)"],
  ])("is refused: %#", (files, message) => {
    expect(() => planCard(cardWith(files))).toThrow(message);
  });
});

describe("the card's bramble.yaml", () => {
  const newFleet = { name: "home" };
  const edited = (text: string, settings = {}) =>
    editBootFile(cardWith({ "bramble.yaml": text }), { newFleet }, settings);

  it("keeps the user's settings and comments as they were typed", () => {
    const text = "\uFEFFfleet: {address: b1}\r\nlabels:\r\n  shelf: 007 # on top\r\n";
    expect(edited(text, { name: "shed", label: { zone: "garden" } })).toBe(
      "labels:\n  shelf: 007 # on top\n  zone: garden\nnewFleet:\n  name: home\nhostName: shed\n",
    );
  });

  it.each(["", "# mine\n", "labels:\n", "---\n"])("is made from %j", (text) => {
    expect(edited(text, { label: { zone: "garden" } })).toContain("zone: garden");
  });

  it.each([
    ["labels: [", "not valid YAML"],
    ["- a", "one `key: value` a line"],
    ["labls: {}", "did you mean labels?"],
    ["sshKeys: [ssh-ed25519 AAAA]", "only for Bramble's own images"],
  ])("is not replaced if it has mistakes: %j", (text, message) => {
    expect(() => edited(text)).toThrow(message);
  });
});
