/**
 * A Raspberry Pi for trials: the real setters on temporary files, with a simulated firmware, supervisor, link and time.
 * It loses its voters with `metered: true` or with SPI on, and its program does not start with `history: 666`.
 */
import { existsSync, readdirSync, readFileSync, readlinkSync, renameSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import type { BoardPorts, Setter, Setters } from "#capabilities/board-settings/board/ports.ts";
import { SettingsKeeper } from "#capabilities/board-settings/board/settings-keeper.ts";
import type { SettingsAnswer, SettingsOrder } from "#capabilities/board-settings/contract/order.ts";
import type { Settings } from "#capabilities/board-settings/contract/settings.ts";
import { configSetter } from "#capabilities/board-settings/linux/config-setter.ts";
import { interfacesSetter } from "#capabilities/board-settings/linux/interfaces-setter.ts";
import { sshKeysSetter } from "#capabilities/board-settings/linux/ssh-keys-setter.ts";
import { timeServersSetter } from "#capabilities/board-settings/linux/time-servers-setter.ts";
import { timeZoneSetter } from "#capabilities/board-settings/linux/time-zone-setter.ts";
import { wifiSetter } from "#capabilities/board-settings/linux/wifi-setter.ts";
import { parseConfiguration } from "#cli/configuration.ts";
import { trialPathsOf } from "#cli/configuration-file.ts";
import { silentLogger } from "#lib/logger.ts";
import type { HealthRow } from "#lib/parts/fault.ts";
import { temporarySystem } from "./temporary-system.ts";

const configPath = "etc/bramble/config.yaml";
const rebootArgument = "run/systemd/reboot-param";
const readOnly = Object.assign(new Error("EROFS: read-only file system"), { code: "EROFS" });

export class TrialBoard {
  readonly system = temporarySystem();
  order: SettingsOrder | undefined;
  /** The order of another BoardSettings. */
  otherOrder: SettingsOrder | undefined;
  answer: SettingsAnswer | undefined;
  otherAnswer: SettingsAnswer | undefined;
  /** The values with which the program runs. */
  values: Readonly<Record<string, unknown>> = {};
  faults: readonly HealthRow[] = [];
  busy: string | undefined;
  hasUplink = true;
  isOnLan = true;
  isDiskFull = false;
  /** The system's files are read-only, but not the data directory. */
  isReadOnly = false;
  /** The firmware ignores all settings. */
  isDeaf = false;
  trials = 0;
  restarts = 0;
  reboots = 0;
  /** How often the board has looked for a Wi-Fi network. */
  searches = 0;
  record: string | undefined;
  /** The power fails at this step, counted from 1. Steps lie before and after each write. */
  cutAtStep = Number.POSITIVE_INFINITY;
  steps = 0;
  #cut = Promise.withResolvers<undefined>();
  #boots = 0;
  #uptimeMs = 0;
  #keeper: SettingsKeeper | undefined;
  #next: (() => void) | undefined;

  constructor() {
    const { write } = this.system;
    write(configPath, "# The owner's.\nlogLevel: warn\n");
    write("boot/firmware/config.txt", "dtparam=audio=on\n");
    write("boot/firmware/overlays/README", "");
    write("home/pi/.ssh/authorized_keys", "ssh-ed25519 T3duZXI= owner\n");
    write("sys/firmware/devicetree/base/model", "Raspberry Pi 4 Model B\0");
    write("sys/firmware/devicetree/base/__symbols__/i2c_arm", "/soc/i2c\0");
    write("sys/firmware/devicetree/base/__symbols__/spi0", "/soc/spi\0");
    this.#boot(false);
  }

  give(settings: Settings, more: Partial<SettingsOrder> = {}): void {
    const version = JSON.stringify(settings);
    this.order = {
      uid: "u",
      version,
      attempt: 0,
      settings,
      trialSeconds: 60,
      hasTurn: true,
      isAttended: false,
      ...more,
    };
  }

  /** Runs for this time, or until `isDone`. With `getsReboot`, the fleet reboots a board that awaits it. */
  async run(seconds: number, { isDone = () => false as boolean, getsReboot = true } = {}): Promise<void> {
    for (let leftMs = seconds * 1_000; leftMs > 0 && !isDone();) {
      const outcome = await Promise.race([this.#reconcile().catch(() => ({ againMs: 5_000 })), this.#cut.promise]);
      const passedMs = outcome?.againMs === 0 ? 100 : 5_000;
      this.#uptimeMs += passedMs;
      leftMs -= passedMs;
      if (outcome === undefined) this.#boot(false);
      else if (getsReboot && this.answer?.bootID === `${this.#boots}`) this.#reboot();
      else this.#next?.();
    }
  }

  /** All files that settings may change, by path. */
  readFiles(): Record<string, string> {
    const { root } = this.system;
    const entries = ["etc", "home", "boot"].flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: true, withFileTypes: true }).filter((each) => !each.isDirectory()),
    );
    return Object.fromEntries(
      entries.map((entry) => {
        const path = join(entry.parentPath, entry.name);
        return [relative(root, path), entry.isSymbolicLink() ? readlinkSync(path) : readFileSync(path, "utf8")];
      }),
    );
  }

  isOn(node: "i2c" | "spi"): boolean {
    return this.system.read(`sys/firmware/devicetree/base/soc/${node}/status`) === "okay\0";
  }

  async #reconcile() {
    this.#keeper ??= await SettingsKeeper.open(this.#ports());
    return this.#keeper.reconcile();
  }

  #reboot(): void {
    const { root, read } = this.system;
    this.reboots += 1;
    this.#boot(existsSync(join(root, rebootArgument)) && read(rebootArgument) === "0 tryboot\n");
  }

  #boot(isTry: boolean): void {
    const { root, read, write } = this.system;
    const text = this.isDeaf ? "" : read(`boot/firmware/${isTry ? "tryboot" : "config"}.txt`);
    write("sys/firmware/devicetree/base/soc/i2c/status", text.includes("i2c_arm=on") ? "okay\0" : "disabled\0");
    write("sys/firmware/devicetree/base/soc/spi/status", text.includes("spi=on") ? "okay\0" : "disabled\0");
    rmSync(join(root, rebootArgument), { force: true });
    this.#boots += 1;
    this.#uptimeMs = 0;
    this.#cut = Promise.withResolvers();
    this.#startProgram();
  }

  #startProgram(): void {
    const path = join(this.system.root, configPath);
    const { offered, taken } = trialPathsOf(path);
    const isTry = existsSync(offered);
    if (isTry) renameSync(offered, taken);
    const read = parseConfiguration(readFileSync(isTry ? taken : path));
    if (read.kind !== "read") throw new Error(read.mistakes[0]?.message);
    this.values = read.value;
    this.#keeper = undefined;
    this.#next = undefined;
    if (read.value.history === 666) this.#startProgram();
  }

  /** After a power cut, the old process never goes on. */
  async #step<T>(work: () => Promise<T> | T): Promise<T> {
    const pass = async () => {
      this.steps += 1;
      if (this.steps !== this.cutAtStep) return;
      this.#cut.resolve(undefined);
      await new Promise(() => {});
    };
    await pass();
    const result = await work();
    await pass();
    return result;
  }

  #setters(): Setters {
    const system = { root: this.system.root, run: async () => "" };
    const started = { path: join(system.root, configPath), values: this.values, flagged: [], mistakes: {} };
    const inSteps = <Value>(setter: Setter<Value>): Setter<Value> => ({
      ...setter,
      apply: (...given) => this.#step(() => (this.isReadOnly ? Promise.reject(readOnly) : setter.apply(...given))),
      keep: (...given) => this.#step(() => setter.keep?.(...given)),
      undo: (...given) => this.#step(() => setter.undo(...given)),
    });
    return {
      timeZone: inSteps(timeZoneSetter(system, {})),
      timeServers: inSteps(timeServersSetter(system)),
      sshKeys: inSteps(sshKeysSetter(system)),
      wifi: {
        ...inSteps(wifiSetter(system)),
        recover: async () => {
          this.searches += 1;
        },
      },
      config: inSteps(configSetter(started)),
      interfaces: inSteps(interfacesSetter(system)),
    };
  }

  #ports(): BoardPorts {
    const isLinked = () => this.hasUplink && this.values["metered"] !== true && !this.isOn("spi");
    return {
      setters: this.#setters(),
      log: silentLogger,
      bootId: `${this.#boots}`,
      uptimeMs: () => this.#uptimeMs,
      orders: () => [this.order, this.otherOrder].filter((order) => order !== undefined),
      passwordsOf: () => [],
      report: ({ answers }) => {
        [this.answer, this.otherAnswer] = answers;
      },
      isLinked,
      isOnLan: () => this.isOnLan,
      reachVoter: async () => isLinked(),
      faults: () => this.faults,
      readRecord: async () => this.record,
      writeRecord: (text) =>
        this.#step(() => {
          if (this.isDiskFull) throw new Error("no space left on device");
          this.trials += Number(text.includes('"applying"'));
          this.record = text;
        }),
      openRestartQuestion: async () => ({ ask: async () => this.busy, pause() {} }),
      restartProgram: async () => {
        this.restarts += 1;
        this.#next = () => this.#startProgram();
      },
      reboot: async () => {
        this.#next = () => this.#reboot();
      },
    };
  }
}
