/** Normalizes each key of a service to its long form with absolute paths, which simplifies merging and reading. */

import type { Notes } from "../notes.ts";
import { resolvePath } from "../project-files.ts";
import { Value } from "../value.ts";
import type { FileReader } from "./read-file.ts";
import { expandDeviceSyntax, expandMountSyntax, expandPortSyntax, splitCommand } from "./short-syntax.ts";

export interface FileContext {
  /** The base folder for relative paths. */
  readonly folder: string;
  /** The directory that `~` expands to. */
  readonly home: string;
  readonly notes: Notes;
  readonly reader: FileReader;
}

export function resolveHostPath({ folder, home }: FileContext, path: Value, text = path.text()): string {
  const slashed = /^\.\.?\\/.test(text) ? text.replaceAll("\\", "/") : text;
  return resolvePath(
    folder,
    slashed.replace(/^~(?=\/|$)/, () => home),
  );
}

export function toLongForm(service: Value, context: FileContext): void {
  const path = (value: Value, text?: string) => resolveHostPath(context, value, text);
  const forEachItem = (long: (item: Value) => Value | Value[]) => (list: Value) =>
    list.withData(list.items().flatMap(long));
  normalizeKeys(service, ["environment", "labels", "annotations", "sysctls"], normalizeKeyValues);
  normalizeKeys(service, ["dns", "dns_search", "tmpfs", "env_file", "label_file"], asList);
  normalizeKeys(
    service,
    ["expose", "group_add"],
    forEachItem((item) => item.withData(item.text())),
  );
  normalizeKeys(service, ["command", "entrypoint"], (command) => normalizeCommand(command, context.notes));
  normalizeKeys(
    service,
    ["ports"],
    forEachItem((port) => {
      const ports = expandPortSyntax(port);
      context.reader.count(5 * ports.length, port.at);
      return ports;
    }),
  );
  normalizeKeys(
    service,
    ["volumes"],
    forEachItem((mount) => expandMountSyntax(mount, path)),
  );
  normalizeKeys(service, ["devices"], forEachItem(expandDeviceSyntax));
  normalizeKeys(
    service,
    ["secrets", "configs"],
    forEachItem((item) => (item.isMap ? item : item.withData({ source: item }))),
  );
  normalizeKeys(
    service,
    ["label_file"],
    forEachItem((item) => item.withData(path(item))),
  );
  normalizeKeys(
    service,
    ["env_file"],
    forEachItem((item) => {
      const long = item.isMap ? item : item.withData({ path: item });
      long.set("path", path(long.getRequired("path")));
      return long;
    }),
  );
  normalizeKeys(service, ["networks", "depends_on"], (names) =>
    names.isList
      ? itemsToMapping(
          names,
          names.items().map((name) => name.withData(null, name.text())),
        )
      : names,
  );
  normalizeKeys(service, ["extra_hosts"], normalizeExtraHosts);
  normalizeKeys(service, ["build"], (build) => {
    const long = build.isMap ? build : build.withData({ context: build });
    normalizeKeys(long, ["args", "labels"], normalizeKeyValues);
    normalizeKeys(long, ["context"], (folder) =>
      /^(\w+:\/\/|git@)/.test(folder.text()) ? folder : folder.withData(path(folder)),
    );
    return long;
  });
  normalizeKeys(service.get("deploy"), ["labels"], normalizeKeyValues);
  normalizeKeys(service.get("healthcheck"), ["test"], (test) =>
    test.isList ? test : test.withData(["CMD-SHELL", test]),
  );
  for (const hook of [...service.itemsAt("post_start"), ...service.itemsAt("pre_stop")]) {
    normalizeKeys(hook, ["command"], (command) => normalizeCommand(command, context.notes));
    normalizeKeys(hook, ["environment"], normalizeKeyValues);
  }
}

function normalizeKeys(parent: Value | undefined, keys: readonly string[], long: (value: Value) => Value): void {
  for (const key of keys) {
    const value = parent?.get(key);
    if (value !== undefined && value.tag !== "!reset") value.data = long(new Value(value.at, key, value.data)).data;
  }
}

export function asList(value: Value): Value {
  return value.isList ? value : value.withData([value]);
}

function itemsToMapping(parent: Value, items: readonly Value[]): Value {
  return new Value(parent.at, parent.key, new Map(items.map((item) => [item.key, item])));
}

/** Normalizes `NAME=value` items or a mapping. Values become text, or null if absent. */
function normalizeKeyValues(values: Value): Value {
  if (!values.isList) {
    for (const value of values.map().values()) if (value.data !== null) value.data = value.text();
    return values;
  }
  const pairs = values.items().map((item) => {
    if (item.isMap)
      throw item.error(`an item of ${values.key} must be NAME=value: write = for the colon, or remove the \`-\``);
    const [name = "", ...rest] = item.text().split("=");
    if (item.at.isEncrypted && !/^[\w.-]+=/.test(item.text()))
      throw item.error(`a secret item of ${values.key} must begin with NAME=: add that`);
    return item.withData(rest.length === 0 ? null : rest.join("="), name);
  });
  return itemsToMapping(values, pairs);
}

function normalizeCommand(command: Value, notes: Notes): Value {
  if (command.isList) return command.withData(command.items().map((word) => word.withData(word.text())));
  const { words, rest } = splitCommand(command);
  if (rest !== "")
    notes.add(
      command.at,
      `${command.key} ends before its first shell operator, because no shell runs it: write sh -c '…'`,
    );
  return command.withData(words);
}

/** Normalizes the entries to `name=address`. */
function normalizeExtraHosts(hosts: Value): Value {
  const pair = (at: Value, name: string, address: string) =>
    at.withData(`${name}=${address.replace(/^\[(.*)\]$/, "$1")}`);
  if (!hosts.isList)
    return hosts.withData(
      hosts.entries().flatMap(([name, all]) =>
        asList(all)
          .items()
          .map((one) => pair(one, name, one.text())),
      ),
    );
  return hosts.withData(
    hosts.items().map((item) => {
      const [, name, address] = /^([^=:]+)[=:](.+)$/.exec(item.text()) ?? [];
      if (name === undefined || address === undefined) throw item.error(`${item.quotedText()} is not NAME=ADDRESS`);
      return pair(item, name, address);
    }),
  );
}
