/** Watches the hardware of the board's Devices, and offers it on the Node. No timer runs without Devices. */

import { type Clock, kernelNow, msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import type { KernelDate } from "#lib/dates.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { Outcome, Part } from "#lib/parts/part-loop.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { type DeviceSpec, deviceSpecSchema } from "../contract/device.ts";
import { notOfferedMessage, type unusableReason } from "../contract/device-access.ts";
import { deviceResourceName } from "../contract/device-names.ts";
import { type Match, matchPath, matchUsb } from "./match.ts";
import { absenceMsMax, type Departure, resetMsMax } from "./plan.ts";
import type { DeviceFiles } from "./ports.ts";

/** The amount offered for a shared Device: the maximum number of pods on a board. */
const sharedAmount = "110";

export interface WatchedDevice {
  readonly spec: DeviceSpec;
  readonly match: Match;
  /** When the device last disappeared. `sinceMs` and `backMs` are monotonic times. */
  readonly left?: {
    readonly atMs: KernelDate;
    readonly sinceMs: number;
    readonly backMs?: number;
    readonly wasSeen: boolean;
  };
}

export interface DeviceWatchOptions {
  readonly clock: Clock;
  readonly files: DeviceFiles;
  /** Returns the Device objects in this board's desired state. */
  readonly objects: () => readonly SliceObject[];
  /** Whether a pod of this board has the device, or waits for it. */
  readonly isWanted: (name: string) => boolean;
  readonly onAmounts: (amounts: Readonly<Record<string, string>>) => void;
  readonly onChange: () => void;
}

export class DeviceWatch implements Part {
  readonly name = "devices";
  readonly failure: Fault = {
    reason: "DevicesNotRead",
    message: "the board's devices cannot be read",
    remedy: "check that /sys and /dev are mounted, and see dmesg on the board",
    condition: "Degraded",
  };
  readonly #options: DeviceWatchOptions;
  readonly #turns = new KeyedMutex();
  #devices: ReadonlyMap<string, WatchedDevice> = new Map();
  #specs: ReadonlyMap<string, DeviceSpec> = new Map();
  #versions = "";
  #mark: string | undefined;
  #published = "";

  constructor(options: DeviceWatchOptions) {
    this.#options = options;
  }

  get(name: string): WatchedDevice | undefined {
    return this.#devices.get(name);
  }

  lastDeparture({ left }: WatchedDevice): Departure | undefined {
    return left && { atMs: left.atMs, absentMs: (left.backMs ?? this.#options.clock.monotonicMs()) - left.sinceMs };
  }

  async reconcile(): Promise<Outcome> {
    const { clock, isWanted } = this.#options;
    await this.refresh();
    const all = Array.from(this.#devices);
    if (all.length === 0) return {};
    const isAwaited = all.some(([name, { match }]) => match.files.size === 0 && isWanted(name));
    const unusable = all.flatMap(([name, { match }]) => (match.unusable ? { name, cause: match.unusable } : []));
    return {
      faults: unusable.length === 0 ? [] : [unusableDeviceFault(unusable)],
      againMs: msUntilNextInterval(clock, isAwaited ? pulseMs / 4 : pulseMs),
    };
  }

  /** Reads the hardware again if it or the Devices may have changed. */
  refresh(): Promise<void> {
    return this.#turns.run("", async () => {
      this.#readSpecs();
      const paths = Array.from(this.#specs.values()).flatMap(({ path }) => path ?? []);
      const mark = this.#specs.size === 0 ? "" : this.#options.files.changeMark(paths);
      if (mark !== this.#mark) await this.#readHardware();
      this.#mark = mark;
      this.#publishOffers();
    });
  }

  #readSpecs(): void {
    const objects = this.#options.objects();
    const versions = objects.map(({ metadata }) => `${metadata.name} ${metadata.resourceVersion}`).join();
    if (versions === this.#versions) return;
    this.#versions = versions;
    this.#mark = undefined;
    this.#specs = new Map(
      objects.flatMap((object) => {
        const spec = deviceSpecSchema.safeParse(object["spec"]).data;
        return spec === undefined ? [] : [[object.metadata.name, spec] as const];
      }),
    );
  }

  async #readHardware(): Promise<void> {
    const { files } = this.#options;
    const found = this.#specs.values().some(({ usb }) => usb !== undefined) ? await files.scan() : [];
    const devices = new Map<string, WatchedDevice>();
    for (const [name, spec] of this.#specs) {
      const { usb, path = "" } = spec;
      const match = usb === undefined ? matchPath(path, await files.read(path)) : matchUsb(name, usb, found);
      const left = this.#computeLastUnplug(this.#devices.get(name), match);
      devices.set(name, { spec, match, ...(left && { left }) });
    }
    this.#devices = devices;
    this.#published = "";
  }

  #computeLastUnplug(before: WatchedDevice | undefined, match: Match): WatchedDevice["left"] {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const leaves = { atMs: kernelNow(clock), sinceMs: nowMs, wasSeen: before !== undefined };
    const isThere = match.files.size > 0;
    if (before === undefined) return isThere ? undefined : leaves;
    if (before.match.files.size === 0) return isThere ? before.left && { ...before.left, backMs: nowMs } : before.left;
    if (!isThere) return leaves;
    return fileInstancesKey(before.match) === fileInstancesKey(match) ? before.left : { ...leaves, backMs: nowMs };
  }

  /** Publishes the offered devices. Must also run periodically, because timeouts withdraw offers and stop containers. */
  #publishOffers(): void {
    const states = Array.from(this.#devices, ([name, device]) => {
      const isThere = device.match.files.size > 0;
      const absentMs = isThere ? 0 : (this.lastDeparture(device)?.absentMs ?? 0);
      const isOffered = isThere || (device.left?.wasSeen === true && absentMs < resetMsMax);
      return { name, amount: device.spec.shared ? sharedAmount : "1", isOffered, isLost: absentMs >= absenceMsMax };
    });
    const text = JSON.stringify(states);
    if (text === this.#published) return;
    this.#published = text;
    const offered = states.filter(({ isOffered }) => isOffered);
    this.#options.onAmounts(Object.fromEntries(offered.map(({ name, amount }) => [deviceResourceName(name), amount])));
    this.#options.onChange();
  }
}

function fileInstancesKey({ files }: Match): string {
  return Array.from(files.values(), ({ number, instance }) => `${number} ${instance}`).join();
}

function unusableDeviceFault(devices: readonly { readonly name: string; readonly cause: string }[]): Fault {
  return {
    reason: "DeviceUnusable" satisfies typeof unusableReason,
    message: devices.map(({ name, cause }) => `${notOfferedMessage(name)}: ${cause}`).join("; "),
    subjects: devices.map(({ name }) => name),
    remedy: 'see "bramble devices", and name the device again with "bramble devices name --replace"',
    condition: "Degraded",
    isSteady: true,
  };
}
