/** `bramble devices`: lists the boards' plugged devices, and names them so that pods can request them. */

import type { Command } from "commander";
import { nodeResource } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { listFacts } from "#cli/answer.ts";
import type { AdministratorFiles, CliActions, CliContext, FleetConnection } from "#cli/cli-actions.ts";
import type { CommandSet } from "#cli/command-set.ts";
import { nameParser } from "#cli/option-values.ts";
import { formatOption, textTable } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import { retryOnConflict } from "#client/retry-on-conflict.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { toOneLine } from "#lib/one-line.ts";
import {
  boardDevicesSchema,
  devicesPath,
  formatUsbIdentity,
  isWorthListing,
  matchingDeviceNames,
} from "../contract/board-devices.ts";
import { type Device, deviceResource } from "../contract/device.ts";
import { describeDeviceMatch, pluggedCondition } from "../contract/device-match.ts";
import { checkDevicePath, deviceResourceName } from "../contract/device-names.ts";
import { findNameConflicts, type NamingFlags, planDeviceSpec, type Sighting } from "../contract/plan-naming.ts";

interface ListFlags extends AdministratorFiles {
  readonly board?: string;
}

interface NameFlags extends AdministratorFiles, NamingFlags {
  readonly namespaces?: string;
  readonly shared?: boolean;
  readonly replace?: boolean;
}

const askedAtOnce = 16;

export const deviceCommands: CommandSet = {
  extend: (actions, io) => ({ commands: { afterToken: (program) => addDeviceCommands(program, actions, io) } }),
};

function addDeviceCommands(program: Command, actions: CliActions, io: CliContext): void {
  const devices = program.command("devices").description("show what is plugged into the boards, and name it for pods");
  addConnectionOptions(
    devices.command("list", { isDefault: true }).description("show the boards' devices; the default"),
  )
    .option("--board <name>", "only the devices of this board")
    .addOption(formatOption())
    .action(async (flags: ListFlags) => printDeviceList(await actions.connect(flags), flags, io));
  addConnectionOptions(devices.command("name").description("make a Device, which pods can ask for without privileges"))
    .argument("<name>", "as in zigbee", nameParser("the name"))
    .argument("<path>", "a path from `bramble devices`, or another file or folder below /dev")
    .option("--board <name>", "the board with this path, if there are several")
    .option(
      "--namespaces <names>",
      "the namespaces whose pods may request it, separated by commas, or '*'; by default `default`",
    )
    .option("--shared", "let several pods use it at once; the default for graphics")
    .option("--anywhere", "accept it in any port of any board, also without a serial number")
    .option("--replace", "give an existing name to this device, for example after replacing a USB stick")
    .action(async (name: string, path: string, flags: NameFlags) =>
      createOrUpdateDevice(await actions.connect(flags), name, path, flags, io),
    );
}

/** Asks boards for their plugged devices. Throws if the board `needed` fails, and only warns for others. */
async function fetchPluggedDevices(
  { api }: FleetConnection,
  boards: readonly string[],
  needed: string | undefined,
  io: CliContext,
) {
  const answers = new Map<string, readonly Sighting[]>();
  await inParallel(boards, askedAtOnce, async (board) => {
    try {
      const { devices } = boardDevicesSchema.parse(
        successBody(await api.request({ method: "GET", path: devicesPath(board) })),
      );
      answers.set(
        board,
        devices.map((device) => ({ board, ...device })),
      );
    } catch (thrown) {
      if (board === needed) throw thrown;
      io.err(`Warning: the devices of ${board} are unknown: ${toOneLine(messageOf(thrown))}\n`);
    }
  });
  return boards.flatMap((board) => answers.get(board) ?? []);
}

async function listBoardNames(client: ApiClient, named: string | undefined): Promise<readonly string[]> {
  const names = (await client.list(nodeResource)).items.map(({ metadata }) => metadata.name);
  if (named === undefined || names.includes(named)) return names;
  throw new UsageError(`the fleet has no board ${JSON.stringify(named)}: see \`bramble get boards\``);
}

async function printDeviceList(connection: FleetConnection, { board }: ListFlags, io: CliContext): Promise<void> {
  const client = new ApiClient(connection.api);
  const boards = (await listBoardNames(client, board)).filter((name) => (board ?? name) === name);
  const [all, { items: named }] = await Promise.all([
    fetchPluggedDevices(connection, boards, board, io),
    client.list(deviceResource),
  ]);
  const sightings = all.map((one) => ({ ...one, names: matchingDeviceNames(one, one.board, named) }));
  const onBoard = Map.groupBy(all, (one) => one.board);
  const rows: DeviceRow[] = [
    ...sightings
      .filter((one) => one.names.length > 0 || isWorthListing(one, onBoard.get(one.board) ?? []))
      .map((one) => ({ ...one, usb: formatUsbIdentity(one) })),
    ...named
      .filter(({ metadata }) => !sightings.some(({ names }) => names.includes(metadata.name)))
      .flatMap(unlistedDeviceRows),
  ].filter((row) => board === undefined || (row.board ?? board) === board);
  const cells = rows.map(({ board = "-", path = "-", type, names, description, usb = "" }) => [
    board,
    path,
    type,
    names.join(",") || "-",
    description || "-",
    usb,
  ]);
  const table = textTable([["BOARD", "PATH", "TYPE", "NAME", "DESCRIPTION", "USB"], ...cells]);
  const hint = named.length === 0 ? "\nTo let pods use one of them: bramble devices name NAME PATH\n" : "";
  await io.show({
    text: rows.length === 0 ? "No devices were found.\n" : `${table}${hint}`,
    items: listFacts(rows, "board", "path", "type", "names", "description", "usb"),
    json: sightings,
  });
}

interface DeviceRow {
  readonly board: string | undefined;
  readonly path?: string | undefined;
  readonly type: string;
  readonly names: readonly string[];
  readonly description?: string | undefined;
  readonly usb?: string;
}

/** Builds table rows for a Device that is missing, or whose type boards do not list. */
function unlistedDeviceRows({ metadata: { name }, spec, status }: Device): DeviceRow[] {
  const names = [name];
  if (status.nodes !== undefined)
    return status.nodes.map((board) => ({ board, path: spec.path, type: "other", names }));
  const description = findCondition(status.conditions, pluggedCondition)?.message ?? describeDeviceMatch(spec);
  return [{ board: spec.nodeName, type: "missing", names, description }];
}

async function createOrUpdateDevice(
  connection: FleetConnection,
  name: string,
  typed: string,
  flags: NameFlags,
  io: CliContext,
): Promise<void> {
  const path = typed.replace(/(?<=.)\/$/, "");
  const wrong = checkDevicePath(path);
  if (wrong !== undefined) throw new UsageError(`the path ${JSON.stringify(typed)} ${wrong}`);
  const client = new ApiClient(connection.api);
  const all = await fetchPluggedDevices(connection, await listBoardNames(client, flags.board), flags.board, io);
  const { spec: match, sighting, note } = planDeviceSpec(path, all, flags);
  const { items: named } = await client.list(deviceResource);
  const { known, isReplacement, otherNames } = findNameConflicts(name, path, sighting, named);
  if (known !== undefined && isReplacement && flags.replace !== true)
    throw new UsageError(
      `the Device ${name} exists, and is ${toOneLine(describeDeviceMatch(known.spec))}: choose another name, or add --replace`,
    );
  const spec = {
    ...match,
    namespaces: flags.namespaces?.split(",").map((namespace) => namespace.trim()) ?? known?.spec.namespaces,
    shared: flags.shared ?? known?.spec.shared ?? match.shared,
  };
  const device = parseOrRefuse(deviceResource, {
    apiVersion: "bramble.io/v1",
    kind: "Device",
    metadata: { name },
    spec,
  });
  if (known === undefined) await client.create(deviceResource, device);
  else
    await retryOnConflict(async () =>
      client.update(deviceResource, { ...(await client.get(deviceResource, { name })), spec: device.spec }),
    );
  for (const other of otherNames)
    io.err(
      `Warning: it also has the name ${other}, so two pods can open it at once: see \`bramble delete device ${other}\`\n`,
    );
  if (sighting === undefined)
    io.err(`Warning: no board lists ${toOneLine(path)}; \`bramble get devices\` shows whether one has it\n`);
  io.out(describeNamedDevice(device, note));
}

function describeNamedDevice({ metadata: { name }, spec }: Device, note: string): string {
  const isKernelPath = spec.usb?.type === "usb" || spec.usb?.type === "sound";
  const place = isKernelPath ? "under the same paths as the board" : `as ${spec.path ?? `/dev/${name}`}`;
  const who = spec.namespaces.includes("*") ? "any namespace" : `the namespace ${spec.namespaces.join(" or ")}`;
  return [
    toOneLine(`The Device ${name} is ${describeDeviceMatch(spec)}. ${note}`),
    `A container in ${who} sees it ${place} if it has:`,
    "",
    `    resources: {limits: {${deviceResourceName(name)}: 1}}`,
    "",
  ].join("\n");
}
