/** USB serial sticks that QEMU plugs into a machine, with their other ends in this process. */
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";

const greetEveryMs = 100;

/** For QEMU: a USB controller, and a socket in `directory` to command it by. */
export function usbOptions(directory: string): readonly string[] {
  return ["-device", "qemu-xhci,id=usb", "-qmp", `unix:${join(directory, "qmp")},server=on,wait=off`];
}

export interface Stick {
  /** Resolves with the first match in what the machine has written to the stick. The stick sends `ping` again and again. */
  heard(wanted: RegExp): Promise<string>;
  unplug(): Promise<void>;
}

export class UsbSticks {
  readonly #directory: string;
  readonly #servers: Server[] = [];

  constructor(directory: string) {
    this.#directory = directory;
  }

  async plug(serial: string, port: number): Promise<Stick> {
    const id = `stick${this.#servers.length}`;
    const path = join(this.#directory, id);
    const server = createServer().listen(path);
    this.#servers.push(server);
    const connected = once(server, "connection");
    const backend = { type: "socket", data: { addr: { type: "unix", data: { path } }, server: false } };
    await this.#command("chardev-add", { id, backend });
    const [line] = (await connected) as [Socket];
    await this.#command("device_add", { driver: "usb-serial", id, chardev: id, bus: "usb.0", port: `${port}`, serial });
    let text = "";
    line.on("data", (bytes) => (text += bytes)).on("error", () => {});
    const greeting = setInterval(() => line.write("ping\n"), greetEveryMs).unref();
    return {
      async heard(wanted) {
        while (!wanted.test(text)) await once(line, "data");
        return wanted.exec(text)?.[0] ?? "";
      },
      unplug: async () => {
        clearInterval(greeting);
        await this.#command("device_del", { id });
        line.destroy();
      },
    };
  }

  close(): void {
    for (const server of this.#servers) server.close();
  }

  async #command(execute: string, args: object): Promise<void> {
    const socket = connect(join(this.#directory, "qmp"));
    socket.write(
      `${JSON.stringify({ execute: "qmp_capabilities" })}${JSON.stringify({ execute, arguments: args, id: 1 })}`,
    );
    try {
      for await (const line of createInterface({ input: socket })) {
        const answer = JSON.parse(line);
        if (answer.error !== undefined) throw new Error(`QEMU refuses ${execute}: ${answer.error.desc}`);
        if (answer.id === 1) return;
      }
      throw new Error(`QEMU has ended before it answered ${execute}`);
    } finally {
      socket.destroy();
    }
  }
}
