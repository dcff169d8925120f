/** USB serial sticks that a test plugs and unplugs. */
import type { DeviceFile, DeviceFiles, FoundDevice, PathContent } from "#capabilities/devices/board/ports.ts";

export class SimulatedDevices implements DeviceFiles {
  /** Counts the board's calls. */
  calls = 0;
  /** By port. */
  readonly #sticks = new Map<string, FoundDevice>();
  #changes = 0;

  /** The kernel names it `ttyUSB<minor>`. */
  plug(port: string, minor: number, serial?: string): void {
    this.#changes += 1;
    const path = `/dev/ttyUSB${minor}`;
    const files = [{ path, number: `c 188 ${minor}`, instance: `${this.#changes}`, group: 20 }];
    const usb = { vendor: "10c4", product: "ea60", port, ...(serial !== undefined && { serial }) };
    this.#sticks.set(port, { type: "serial", path, links: [], description: "", usb, files });
  }

  unplug(port: string): void {
    this.#changes += 1;
    this.#sticks.delete(port);
  }

  changeMark(): string {
    this.calls += 1;
    return `${this.#changes}`;
  }

  isSettled(): boolean {
    return true;
  }

  async scan(): Promise<readonly FoundDevice[]> {
    this.calls += 1;
    return [...this.#sticks.values()];
  }

  async read(path: string): Promise<PathContent> {
    const file = (await this.scan()).find((stick) => stick.path === path)?.files[0];
    return file === undefined ? { type: "missing" } : { type: "file", file };
  }

  async copy({ number }: DeviceFile): Promise<string> {
    return number;
  }
}
