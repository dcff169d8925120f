/**
 * The Compose project `shop` on a lab: each board has a till, its PostgreSQL and a sensor. A customer stands at a board, so a
 * till serves it also without an uplink. The ledger is in the test's process, where no fault of the fleet changes it.
 */
import { copyFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { runLongCommand } from "#platform/host/run-command.ts";
import type { Lab } from "../lab.ts";
import { dockerOf, runOn } from "../lab-board.ts";
import { makeBuild, ownBuild, programOf } from "../lab-builds.ts";
import { loadImage } from "../lab-images.ts";
import type { LabBoard } from "../lab-record.ts";
import { forEachBoard } from "../lab-size.ts";
import { addLabUser, type LabUser } from "../lab-user.ts";
import type { LedgerEntry } from "../ledger.ts";
import { eventually } from "../wait-until.ts";
import { writeShopImage } from "./shop-image.ts";

type Service = "till" | "db" | "sensor";

/** A sale as a database has it. `till` and `sensor` are the boards of the services that took part. */
export interface SaleRow {
  readonly id: string;
  readonly till: string;
  readonly sensor: string;
  readonly version: string;
}

/** Both lists are empty if the ledger and the boards agree. */
export interface Audit {
  /** Acknowledged sales of which their board lacks the row or the receipt. */
  readonly missing: readonly LedgerEntry[];
  /** Rows in the database of `board` that come from another board's customer, till or sensor. */
  readonly misplaced: readonly (SaleRow & { readonly board: string })[];
}

export const noFaults: Audit = { missing: [], misplaced: [] };

const buy = [
  "curl",
  "--silent",
  "--fail",
  "--noproxy",
  "*",
  "--max-time",
  "8",
  "http://localhost:8080/cgi-bin/sale",
] as const;

export class Shops {
  /** Has the namespace `shop`, and the Compose file in its folder. */
  readonly user: LabUser;
  readonly #lab: Lab;
  /** By their names in the fleet. */
  readonly #boards = new Map<string, LabBoard>();
  readonly #ledger = new Map<string, LedgerEntry>();

  private constructor(lab: Lab, user: LabUser) {
    this.#lab = lab;
    this.user = user;
  }

  /** Gives every board the image. Nothing runs before `up`. */
  static async prepare(lab: Lab): Promise<Shops> {
    const shops = new Shops(lab, await addLabUser(lab, "shop"));
    copyFileSync(join(import.meta.dirname, "compose.yaml"), join(shops.user.folder, "compose.yaml"));
    await writeShopImage(shops.#archive);
    const boards = lab.record.boards.filter(({ voterOnly }) => !voterOnly);
    await forEachBoard(boards, (board) => shops.addBoard(board));
    return shops;
  }

  get boards(): readonly string[] {
    return [...this.#boards.keys()].sort();
  }

  /** Gives a further board the image. One that replaces another has that one's name in the fleet. */
  async addBoard(board: LabBoard, nameInFleet = board.name): Promise<void> {
    await loadImage({ ...this.#lab.record, boards: [board] }, this.#archive);
    this.#boards.set(nameInFleet, board);
  }

  /** Runs `compose up` with a build's command, and waits until every board runs the version. Another one changes all services. */
  async up({ version = 1, build = ownBuild, timeoutSeconds = 600 } = {}): Promise<void> {
    writeFileSync(join(this.user.folder, ".env"), `VERSION=${version}\n`);
    await this.bramble(build, `compose up --wait --wait-timeout=${timeoutSeconds}`);
    await this.waitForRollouts(timeoutSeconds);
  }

  /** Runs a build's command in the project's folder. */
  async bramble(build: string, line: string): Promise<string> {
    const { folder } = this.user;
    const onLaptop = ["env", `--chdir=${folder}`, `HOME=${folder}`, `KUBECONFIG=${this.#lab.kubeconfig}`] as const;
    return runLongCommand([...onLaptop, programOf(await makeBuild(build)), ...line.split(" ")]);
  }

  async waitForRollouts(timeoutSeconds = 300): Promise<void> {
    for (const service of ["db", "sensor", "till"])
      await this.user.kubectl(`rollout status daemonset/${service} --timeout=${timeoutSeconds}s`);
  }

  /** Returns what the text, such as `$VERSION`, is in the till of each board. */
  readVariables(text: string): Promise<string[]> {
    return Promise.all(
      this.boards.map(async (board) => (await this.#runIn(board, "till", "sh", "-c", `echo ${text}`)).trim()),
    );
  }

  /** Makes one sale at a board, and tries again until its till acknowledges one. */
  sell(board: string, timeoutMs?: number): Promise<LedgerEntry> {
    return eventually(() => this.#sellOnce(board), timeoutMs);
  }

  /** A customer at each board buys again and again, until the result is disposed of. One whom the till fails tries again. */
  sendCustomers(betweenSalesMs = 1_000): AsyncDisposable {
    let isOpen = true;
    const visits = this.boards.map(async (board) => {
      while (isOpen) {
        await this.#sellOnce(board).catch(() => undefined);
        await pause(betweenSalesMs);
      }
    });
    return {
      async [Symbol.asyncDispose]() {
        isOpen = false;
        await Promise.all(visits);
      },
    };
  }

  /** Compares the ledger with the databases and receipts of these boards. It asks their engines, so it needs no link. */
  async audit(boards = this.boards): Promise<Audit> {
    // Before the boards are asked, because customers go on.
    const entries = [...this.#ledger.values()];
    const missing: LedgerEntry[] = [];
    const misplaced: Audit["misplaced"][number][] = [];
    for (const board of boards) {
      const rows = await this.readRows(board);
      const ids = new Set(rows.map(({ id }) => id));
      const receipts = await this.#runIn(board, "till", "sh", "-c", "busybox cat /receipts/* || true");
      missing.push(...entries.filter(({ id, board: at }) => at === board && !(ids.has(id) && receipts.includes(id))));
      const isOwn = ({ id, till, sensor }: SaleRow) =>
        [till, sensor, this.#ledger.get(id)?.board ?? board].every((each) => each === board);
      misplaced.push(...rows.filter((row) => !isOwn(row)).map((row) => ({ ...row, board })));
    }
    return { missing, misplaced };
  }

  /** Takes sales out of the ledger whose loss a test has expected, such as those after a backup that it has restored. */
  writeOff(entries: readonly LedgerEntry[]): void {
    for (const { id } of entries) this.#ledger.delete(id);
  }

  async readRows(board: string): Promise<readonly SaleRow[]> {
    const query = "--command=SELECT id, till, sensor, version FROM sales ORDER BY id";
    const lines = (await this.#runIn(board, "db", "psql", "-XAtq", "--host=127.0.0.1", query)).split("\n");
    return lines.filter(Boolean).map((line) => {
      const [id = "", till = "", sensor = "", version = ""] = line.split("|");
      return { id, till, sensor, version };
    });
  }

  /** The shop's running containers on these boards, each with the time of its start. Any restart changes the list. */
  async listStarts(boards = this.boards): Promise<readonly string[]> {
    const starts: string[] = [];
    for (const board of boards) {
      const ids = await this.#listContainers(board);
      const printed = await this.#docker(board, "inspect", `--format=${board} {{.Name}} {{.State.StartedAt}}`, ...ids);
      starts.push(...printed.trim().split("\n"));
    }
    return starts.sort();
  }

  /** The services that the board's engine runs, as in `db=1 sensor=1 till=1`, with their `VERSION`. */
  async readServices(board: string): Promise<string> {
    const format = '--format={{index .Config.Labels "bramble.io/container"}} {{.Config.Env}}';
    const printed = await this.#docker(board, "inspect", format, ...(await this.#listContainers(board)));
    const services = Array.from(printed.matchAll(/^(\w+) .*\bVERSION=(\d+)/gm), ([, name, at]) => `${name}=${at}`);
    return services.sort().join(" ");
  }

  /** Makes the board's till say "not now", if it has the command `test ! -e /busy`. */
  async setBusy(board: string, isBusy: boolean): Promise<void> {
    await this.#runIn(board, "till", "sh", "-c", isBusy ? ": >/busy" : "busybox rm /busy");
  }

  get #archive(): string {
    return join(this.user.folder, "shop.tar");
  }

  async #sellOnce(board: string): Promise<LedgerEntry> {
    const id = await runOn(this.#lab.record, this.#named(board))(buy);
    if (!/^[\da-f-]{36}$/.test(id)) throw new Error(`the till of ${board} answered '${id}' instead of a sale's ID`);
    const entry = { id, board, acknowledgedMs: performance.now() };
    this.#ledger.set(id, entry);
    return entry;
  }

  /** Waits for a service that starts, or that a backup has paused. */
  #runIn(board: string, service: Service, ...command: string[]): Promise<string> {
    return eventually(async () => {
      const [id] = await this.#listContainers(board, `--filter=label=bramble.io/container=${service}`);
      if (id === undefined) throw new Error(`${board} runs no ${service}`);
      return this.#docker(board, "exec", id, ...command);
    });
  }

  async #listContainers(board: string, ...filters: string[]): Promise<readonly string[]> {
    const inShop = "--filter=label=bramble.io/pod-namespace=shop";
    return (await this.#docker(board, "ps", "--quiet", inShop, ...filters)).split("\n").filter(Boolean);
  }

  #docker(board: string, ...args: string[]): Promise<string> {
    return dockerOf(this.#lab.record, this.#named(board))(...args);
  }

  #named(name: string): LabBoard {
    const board = this.#boards.get(name);
    if (board === undefined) throw new Error(`${name} has no shop: these boards have one: ${this.boards.join(", ")}`);
    return board;
  }
}
