/** What people do with npm's package on a laptop that cannot be a board. */
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { makeNpmPackage } from "#scripts/releasing/npm-package.ts";
import { writeSampleImage } from "#scripts/sample-image.ts";
import type { Lab } from "./lab.ts";

export interface Outcome {
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Laptop {
  /** The user's home, and the working directory, as this machine sees it. */
  readonly home: string;
  /** Between the names in a path, and between the paths in a list. */
  readonly separators: readonly [names: string, paths: string];
  bramble(args: readonly string[], env?: Readonly<Record<string, string>>): Outcome;
}

/** Packs the checkout's build into `directory`, and returns the package's file. */
export function packBramble(directory: string): Promise<string> {
  return makeNpmPackage(join(directory, "packing"), directory);
}

/** Declares the tests. They leave nothing in the lab but a loaded image. */
export function playLaptopStory(lab: () => Lab, laptop: () => Laptop): void {
  const inHome = (...names: string[]) => join(laptop().home, ...names);
  function bramble(line: string, env?: Readonly<Record<string, string>>): string {
    const { status, stdout, stderr } = laptop().bramble(line.split(" "), env);
    expect(status, stdout + stderr).toBe(0);
    return stdout;
  }

  beforeAll(() => {
    for (const folder of [".kube", "shop/site"]) mkdirSync(inHome(folder), { recursive: true });
    copyFileSync(lab().kubeconfig, inHome(".kube/config"));
  });

  it("finds the fleet in kubectl's file, or in a list of files", () => {
    expect(bramble("get nodes")).toMatch(/^b1 +Ready/m);
    renameSync(inHome(".kube/config"), inHome("fleet.yaml"));
    expect(laptop().bramble(["get", "nodes"]).stderr).toMatch(/\.kube.config.*`bramble kubeconfig` prints on a voter/);
    const KUBECONFIG = ["absent.yaml", "fleet.yaml"].join(laptop().separators[1]);
    expect(bramble("voters list", { KUBECONFIG })).toContain("leader");
    renameSync(inHome("fleet.yaml"), inHome(".kube/config"));
  });

  it("loads an image, runs a Compose project with its files, and talks to the pod", async () => {
    await writeSampleImage(inHome("hello.tar"));
    bramble("image load hello.tar --name shop:1");
    const service =
      "{image: 'shop:1', stop_grace_period: 1s, env_file: shop.env, volumes: ['./site/page.txt:/page.txt:ro']}";
    writeFileSync(inHome("shop/compose.yaml"), `services:\r\n  till: ${service}\r\n`);
    writeFileSync(inHome("shop/shop.env"), "TOWN=Ulm\r\n");
    writeFileSync(inHome("shop/site/page.txt"), "open\n");
    const file = ["shop", "compose.yaml"].join(laptop().separators[0]);
    bramble(`apply -f ${file}`);
    await lab().kubectl(["rollout", "status", "deployment/till", "-n", "shop", "--timeout=90s"]);
    const pod = (await lab().kubectl(["get", "pods", "-n", "shop", "-o", "jsonpath={.items[0].metadata.name}"])).trim();
    const ran = laptop().bramble(["exec", "-n", "shop", pod, "--", "sh", "-c", "cat /page.txt; echo $TOWN; exit 3"]);
    expect([ran.stdout, ran.status]).toEqual(["open\nUlm\n", 3]);
    bramble(`logs -n shop ${pod}`);
    await lab().kubectl(["delete", "namespace", "shop", "--wait=false"]);
  });

  it("saves a snapshot with its keys, and a report", () => {
    bramble("snapshot save fleet.snapshot");
    expect(readFileSync(inHome("fleet.snapshot.keys"), "utf8")).not.toBe("");
    bramble("report report.tar.gz");
    expect(existsSync(inHome("report.tar.gz"))).toBe(true);
  });

  it("shows the fleet's status", () => {
    expect(bramble("status")).toMatch(/^The fleet \S+ answers/);
  });

  it.each([
    ["run", 1],
    ["doctor", 126],
  ])("says that `%s` needs a board", (command, code) => {
    const { status, stderr } = laptop().bramble([command]);
    expect([status, stderr]).toEqual([code, expect.stringMatching(/^bramble: this needs a board with Linux/)]);
  });
}
