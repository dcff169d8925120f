/** What an owner does with a fleet of three voters, from a laptop: one round has each kind of work once. */

import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { runLongCommand } from "#platform/host/run-command.ts";
import { sampleImageName, writeSampleImage } from "#scripts/sample-image.ts";
import { type Browser, signIn } from "#test/dashboard/browser.ts";
import { openView } from "#test/dashboard/open-view.ts";
import { askForSignIn } from "./dashboard-tasks/owner.ts";
import type { Lab } from "./lab.ts";
import { brambleProgram } from "./lab-board.ts";
import { boardPaths, labDirectory } from "./lab-names.ts";
import { waitUntil } from "./wait-until.ts";

const timeoutSeconds = 300;
const timeout = `--timeout=${timeoutSeconds}s`;
const fileText = (path: string) => readFileSync(join(import.meta.dirname, "../..", path), "utf8");
/** What `helm template` prints for the chart of `helm create`, with an image that the lab has. */
const chart = fileText("test/fixtures/helm-template.yaml")
  .replace("nginx:1.16.0", sampleImageName)
  .replace("containerPort: 80", "containerPort: 8080");

export class OrdinaryWork {
  readonly #lab: Lab;
  readonly #page: Page;
  #round = 0;

  private constructor(lab: Lab, page: Page) {
    this.#lab = lab;
    this.#page = page;
  }

  /** Opens the dashboard, which stays open. The lab needs `like`: backups go to a card. */
  static async begin(lab: Lab, browser: Browser): Promise<OrdinaryWork> {
    const { url, token } = await askForSignIn(lab);
    const { page } = await browser.page();
    page.setDefaultTimeout(timeoutSeconds * 1_000);
    await signIn(page, url, token);
    return new OrdinaryWork(lab, page);
  }

  /** Calls `done` with the name of each piece of work that has ended. */
  async round(done: (work: string) => void | Promise<void>): Promise<void> {
    this.#round += 1;
    const pieces = {
      applies: () => this.#applyManifests(),
      "a Helm chart": () => this.#installChart(),
      "a Compose project": () => this.#applyProject(),
      "a rollout with a new image": () => this.#rollOutImage(),
      "a backup": () => this.#backUp(),
      "the dashboard": () => this.#visitDashboard(),
    };
    for (const [work, act] of Object.entries(pieces)) {
      await act();
      await done(work);
    }
  }

  async #applyManifests(): Promise<void> {
    await this.#apply(fileText("config/samples/hello-daemonset.yaml"));
    for (const { name } of this.#lab.record.boards) {
      const settings = { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { round: `${this.#round}` } };
      await this.#apply(JSON.stringify(settings), `--context=${name}`);
    }
    await this.#untilRolledOut("daemonset/hello");
  }

  /** As Helm does, it keeps the release in a Secret and waits for the pods. The release of the former round goes first. */
  async #installChart(): Promise<void> {
    const release = {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: "sh.helm.release.v1.web.v1" },
      type: "helm.sh/release.v1",
      data: { release: randomBytes(20_000).toString("base64") },
    };
    const objects = `---\n${JSON.stringify(release)}\n${chart}`;
    await this.#lab.kubectl(["delete", "--ignore-not-found", timeout, "-f", "-"], objects);
    await this.#apply(objects);
    await this.#untilRolledOut("deployment/web");
  }

  async #applyProject(): Promise<void> {
    const path = join(labDirectory(this.#lab.record.name), "compose.yaml");
    writeFileSync(path, fileText("test/fixtures/format-3/compose.yaml").replace("green", `shade-${this.#round}`));
    await this.#bramble("apply", "-f", path);
    await this.#untilRolledOut("deployment/diary", "--namespace=home");
  }

  async #rollOutImage(): Promise<void> {
    const image = `shop:${this.#round}`;
    const archive = join(labDirectory(this.#lab.record.name), "shop.tar");
    const files = [{ name: "www/catalogue", mode: 0o644, content: randomBytes(5_000_000) }];
    await writeSampleImage(archive, undefined, { name: image, files });
    await this.#bramble("image", "load", archive);
    const labels = { app: "shop" };
    const template = { metadata: { labels }, spec: { containers: [{ name: "shop", image }] } };
    const spec = { replicas: 3, selector: { matchLabels: labels }, template };
    await this.#apply(JSON.stringify({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "shop" }, spec }));
    await this.#untilRolledOut("deployment/shop");
  }

  /** A new schedule makes its first backup by itself. */
  async #backUp(): Promise<void> {
    if (this.#round > 1) {
      await this.#bramble("backup", "now");
      return;
    }
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "backups", namespace: "kube-system" } };
    await this.#apply(JSON.stringify({ ...secret, stringData: { password: "not-a-real-one" } }));
    const repository = join(boardPaths(this.#lab.record.name, "b2").card, "backups");
    const spec = { repository, board: "b2", allowSystemDisk: true, secretName: "backups" };
    const schedule = { apiVersion: "bramble.io/v1", kind: "BackupSchedule", metadata: { name: "nightly" }, spec };
    await this.#apply(JSON.stringify(schedule));
    const lastBackup = ["get", "backupschedule", "nightly", "--output=jsonpath={.status.lastBackupTime}"];
    const hasBackup = async () => (await this.#lab.kubectl(lastBackup)) !== "";
    await waitUntil("there is a backup", timeoutSeconds * 1_000, hasBackup, 3_000);
  }

  async #visitDashboard(): Promise<void> {
    const page = this.#page;
    await page.reload();
    for (const name of ["Applications", "Pods", "Services", "Storage", "Attention", "Fleet"]) {
      await openView(page, name);
      await page.getByRole("heading", { level: 1, name }).waitFor();
    }
    await page.getByRole("link", { name: "b3", exact: true }).first().waitFor();
  }

  #apply(manifests: string, ...options: readonly string[]): Promise<string> {
    return this.#lab.kubectl(["apply", timeout, ...options, "-f", "-"], manifests);
  }

  #untilRolledOut(...workload: readonly string[]): Promise<string> {
    return this.#lab.kubectl(["rollout", "status", timeout, ...workload]);
  }

  #bramble(...words: readonly string[]): Promise<string> {
    return runLongCommand([brambleProgram, ...words, "--kubeconfig", this.#lab.kubeconfig]);
  }
}
