import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { stringify } from "yaml";
import { readBootFile } from "#cli/boot-file.ts";
import { imageLimitNames, imageLimits } from "#doctor/image-limits.ts";
import { bootTexts, commandLine, initrdName, kernelName, slotArguments, slotBootDirectory } from "./boot-texts.ts";
import { layoutOf, mibBytes } from "./layout.ts";
import { hasSlots, knownBoards, parseRecipe, readRecipe, recipesDirectory } from "./recipe.ts";
import { listPackageLayers, rootCommand, sourcesOf } from "./root-packages.ts";

const recipe = {
  board: "b",
  title: "B",
  debian: { suite: "bookworm" },
  kernel: { package: "linux-image-arm64", modules: ["virtio_blk"] },
  boot: { method: "uefi", loader: "systemd-boot" },
  consoles: ["ttyAMA0"],
  partitions: { table: "gpt", bootMib: 128, rootMib: 1024, dataMib: 128 },
  root: { readMostly: true, why: "because" },
};

describe("the recipes of firmware-images", () => {
  it("are there for every kind of board that is promised", () => {
    expect(knownBoards()).toEqual(["generic-arm64", "pi-3", "pi-4", "pi-5", "pi-zero-2-w", "virt"]);
  });

  it.each(knownBoards())("%s is whole, and its partitions fit on a card of 8 GB, or of 4 GB with one slot", (board) => {
    const read = readRecipe(board);
    expect(layoutOf(read).imageBytes).toBeLessThan(hasSlots(read) ? 5e9 : 3.7e9);
  });

  it("have two slots where Debian's U-Boot can count tries", () => {
    expect(knownBoards().filter((board) => hasSlots(readRecipe(board)))).toEqual([
      "pi-3",
      "pi-4",
      "pi-zero-2-w",
      "virt",
    ]);
  });

  it("start U-Boot on a Pi with two slots, whose kernels bring their own arguments, and the kernel itself with one", () => {
    const texts = (board: string) =>
      bootTexts(readRecipe(board))
        .map(({ text }) => text)
        .join("");
    expect(texts("pi-4")).toMatch(/\nkernel=u-boot.bin\nconsole=ttyS1,115200 console=tty0\n$/);
    expect(slotArguments(readRecipe("pi-4")).text).toMatch(
      /^slot_args=bramble.root=.* panic=10 .*trial_seconds=270\n$/,
    );
    expect(texts("pi-5")).toMatch(/\nkernel=kernel8.img\ninitramfs initrd.img followkernel\nconsole=.* panic=10 /);
  });

  it.each(knownBoards().filter((board) => board.startsWith("pi-")))(
    "%s lets containers be limited in memory, and is not started from GPT, which older boards cannot read",
    (board) => {
      const read = readRecipe(board);
      expect(commandLine(read)).toContain("cgroup_enable=memory");
      expect(read.partitions.table).toBe("dos");
    },
  );

  it.each(["pi-3", "pi-4", "pi-zero-2-w"])("%s makes systems for the slots of the cards that are in use", (board) => {
    const places = layoutOf(readRecipe(board)).partitions.map((each) => [each.offsetBytes, each.sizeBytes]);
    expect(places.slice(1, 3).map((place) => place.map((bytes) => bytes / mibBytes))).toEqual([
      [268, 2048],
      [2316, 2048],
    ]);
    const released = readFileSync(join(recipesDirectory, "../test/fixtures/released-card/boot.cmd"), "utf8");
    for (const name of [kernelName, initrdName, slotArguments(readRecipe(board)).path])
      expect(released).toContain(`/${slotBootDirectory}/${name} `);
  });

  it.each(imageLimitNames)("that have the limit %s are listed in the guide", (limit) => {
    const boards = knownBoards().filter((board) => readRecipe(board).limits.includes(limit));
    const { what, fix } = imageLimits[limit];
    const guide = readFileSync(join(recipesDirectory, "../docs/guides/flashing.md"), "utf8");
    expect(guide).toContain(`| ${boards.map((board) => `\`${board}\``).join(", ")} | ${what} | ${fix} |`);
  });

  it("have a boot file to fill in that says what it lacks, and nothing else", () => {
    const text = readFileSync(join(recipesDirectory, "boot/bramble.example.yaml"), "utf8");
    expect(readBootFile(Buffer.from(text))).toMatchObject({
      mistakes: [{ message: expect.stringContaining("fleet.token") }],
    });
    // With every example made real, too.
    const filled = text.replaceAll(/^#(?=[a-z ])/gm, (mark, offset: number) =>
      /^#(?: +[a-z-]+:|[a-zA-Z]+:| +- )/.test(text.slice(offset)) ? "" : mark,
    );
    expect(readBootFile(Buffer.from(filled))).toMatchObject({
      mistakes: ["fleet.token", "sshKeys.0"].map((key) => ({ message: expect.stringContaining(key) })),
    });
  });
});

describe("a recipe", () => {
  it("is read with its defaults", () => {
    expect(parseRecipe(stringify(recipe), "b.yaml")).toMatchObject({ packages: [], commandLine: [], caveats: [] });
  });

  it.each([
    [{ ...recipe, kernal: {} }, "kernal"],
    [{ ...recipe, partitions: { ...recipe.partitions, swapMib: 512 } }, "swapMib"],
    [{ ...recipe, boot: { method: "grub" } }, "boot.method"],
    [{ ...recipe, boot: { ...recipe.boot, deviceTrees: ["x.dtb"] } }, "deviceTrees"],
    [
      { ...recipe, boot: { method: "raspberry-pi", firmwareFiles: ["../x"], deviceTrees: ["a.dtb"] } },
      "without a path",
    ],
    [{ ...recipe, packages: ["wpa supplicant"] }, "Debian package"],
    [{ ...recipe, commandLine: ["a b"] }, "one word"],
    [{ ...recipe, root: { readMostly: true } }, "root.why"],
    [{ ...recipe, partitions: { ...recipe.partitions, rootMib: 12 } }, "partitions.rootMib"],
    [{ ...recipe, boot: { method: "u-boot" }, root: { readMostly: false, why: "because" } }, "root.readMostly"],
    [{ ...recipe, board: "c" }, "must be called c.yaml"],
  ])("is refused with the place of the mistake: %#", (mistaken, expected) => {
    expect(() => parseRecipe(stringify(mistaken), "b.yaml")).toThrow(expected);
    expect(() => parseRecipe(stringify(mistaken), "b.yaml")).toThrow(/^b\.yaml is no recipe: [^\n]+$/);
  });

  it("has the docker command, which is a package of its own from Debian 13 on", () => {
    expect(listPackageLayers(readRecipe("pi-5")).flat()).toContain("docker-cli");
    expect(listPackageLayers(readRecipe("pi-4")).flat()).not.toContain("docker-cli");
  });

  it("shares its first layer of packages with the others of its suite, and the older Pis share all", () => {
    const layers = (board: string) => listPackageLayers(readRecipe(board));
    for (const board of ["generic-arm64", "virt"]) expect(layers(board)[0]).toEqual(layers("pi-4")[0]);
    for (const board of ["pi-3", "pi-zero-2-w"]) expect(layers(board)).toEqual(layers("pi-4"));
  });

  it("takes its kernel from where it says, and the security updates of its release", () => {
    const read = readRecipe("pi-5");
    expect(listPackageLayers(read).flat()).toContain("linux-image-arm64/trixie-backports");
    expect(sourcesOf(read)).toContainEqual(expect.stringContaining("debian-security trixie-security"));
    expect(rootCommand(read, ["less"], "/r").slice(-7, -4)).toEqual([expect.any(String), "trixie", "/r"]);
  });
});
