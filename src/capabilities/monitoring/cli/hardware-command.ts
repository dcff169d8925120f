/** `bramble hardware`: shows the hardware of this board or another one. */

import type { Command } from "commander";
import { listFacts } from "#cli/answer.ts";
import type { AdministratorFiles, CliActions, CliContext, FleetConnection } from "#cli/cli-actions.ts";
import { formatOption, textTable } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { successBody } from "#client/reply.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type BoardHardware, boardHardwareSchema, formatWifi } from "#protocol/board-hardware.ts";
import type { MonitoringActions } from "./monitoring-actions.ts";

export function addHardwareCommand(program: Command, actions: CliActions & MonitoringActions, io: CliContext): void {
  addConnectionOptions(program.command("hardware").description("show a board's model, disks, USB devices and Wi-Fi"))
    .argument("[board]", "a board of the fleet; by default this machine")
    .addOption(formatOption("disks", "usb", "wifi"))
    .action(async (board: string | undefined, flags: AdministratorFiles) => {
      const hardware =
        board === undefined ? await actions.hardware() : await fetchBoardHardware(await actions.connect(flags), board);
      await io.show({
        text: formatHardware(hardware),
        items: listFacts([hardware], "model", "revision", "processor", "memoryBytes", "system", "kernel", "notes"),
        tables: {
          disks: listFacts(hardware.disks, "name", "model", "sizeBytes", "mounts"),
          usb: listFacts(hardware.usb, "id", "name"),
          wifi: listFacts(hardware.wifi, "interface", "network", "signalDbm", "megahertz"),
        },
        json: hardware,
      });
    });
}

/** Asks a board for its hardware through the API. Throws `ApiError`. */
export async function fetchBoardHardware({ api }: FleetConnection, board: string): Promise<BoardHardware> {
  const path = `/api/v1/nodes/${encodeURIComponent(board)}/proxy/hardware`;
  return boardHardwareSchema.parse(successBody(await api.request({ method: "GET", path })));
}

function formatHardware({
  model,
  revision,
  processor,
  memoryBytes,
  system,
  kernel,
  disks,
  usb,
  wifi,
  notes,
}: BoardHardware): string {
  const rows = [
    ...Object.entries({
      model,
      revision,
      processor,
      memory: `${Math.round(memoryBytes / 2 ** 20)} MiB`,
      system,
      kernel,
    }),
    ...disks.map((disk) => [
      "disk",
      [disk.name, `${(disk.sizeBytes / 1e9).toFixed(1)} GB`, disk.model, ...disk.mounts].filter(Boolean).join(", "),
    ]),
    ...usb.map(({ id, name }) => ["USB", `${id} ${name}`]),
    ...wifi.map((connection) => ["Wi-Fi", formatWifi(connection)]),
    ...notes.map((note) => ["note", note]),
  ];
  return textTable(rows.filter(([, value]) => value !== "").map((row) => row.map((cell) => toOneLine(cell))));
}
