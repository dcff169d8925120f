/** Converts the short syntax of ports, mounts, devices and commands to the long syntax. */
import { splitShellWords } from "#lib/split-shell-words.ts";
import { resolvePath } from "../project-files.ts";
import type { Value } from "../value.ts";

/** The largest port range. Each port becomes an entry of a Service, and a firewall rule on every board. */
const portsInRangeMax = 1_024;

export function expandPortSyntax(port: Value): Value[] {
  if (port.isMap) {
    const published = port.get("published")?.text() || undefined;
    if (published !== undefined) parsePortRange(port, published);
    const [target] = parsePortRange(port, port.getRequired("target").text());
    const protocol = port.get("protocol")?.text().toLowerCase() ?? "tcp";
    return [port.withData({ mode: "ingress", ...Object.fromEntries(port.map()), target, published, protocol })];
  }
  const [, address, outer = "", inner, protocol = "tcp"] =
    /^(?:(?:\[?([\da-f.:]*?)\]?:)?([\d-]*):)?([\d-]+)(?:\/(tcp|udp|sctp))?$/i.exec(port.text().slice(0, 200)) ?? [];
  if (inner === undefined || (address && !/^(\d+\.){3}\d+$|:/.test(address)))
    throw port.error(`the port ${port.quotedText()} is not [ADDRESS:][PUBLISHED:]TARGET[/udp]: write it as "8080:80"`);
  const [first, last] = parsePortRange(port, inner);
  const [from, to] = outer === "" ? [] : parsePortRange(port, outer);
  if (last - first >= portsInRangeMax)
    throw port.error(`the range ${inner} has more than ${portsInRangeMax} ports: use network_mode: host`);
  if (from !== undefined && last > first && to !== from + last - first)
    throw port.error(`the ranges ${outer} and ${inner} differ in length: make them equal`);
  return Array.from({ length: last - first + 1 }, (_, index) =>
    port.withData({
      mode: "ingress",
      host_ip: address || undefined,
      target: first + index,
      published: from === undefined ? undefined : first === last ? outer : `${from + index}`,
      protocol: protocol.toLowerCase(),
    }),
  );
}

function parsePortRange(port: Value, text: string): [number, number] {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (Number(first) <= Number(last) && Number(last) <= 65_535) return [Number(first), Number(last)];
  throw port.error(`${JSON.stringify(text)} is not a port up to 65535, or a range such as 8000-8010`);
}

/** Converts a mount to the long syntax. `hostPath` resolves a relative source path. */
export function expandMountSyntax(mount: Value, hostPath: (path: Value, text?: string) => string): Value {
  const resolveBindSource = (path: string) =>
    Object.assign(mount.withData(path.startsWith("/") ? path : hostPath(mount, path), "source"), {
      isRelativePath: !path.startsWith("/"),
    });
  if (mount.isMap) {
    if (mount.getRequired("type").text() === "bind")
      mount.set("source", resolveBindSource(mount.getRequired("source").text()));
    mount.set("target", requireAbsoluteTarget(mount, mount.getRequired("target").text()));
    return mount;
  }
  if (/^[a-z]:\\|^[a-z]:\/.*:\//i.test(mount.text()))
    throw mount.error(
      `${mount.quotedText()} is a path of Windows, which no board has: use a relative path or a volume`,
    );
  const parts = mount.text().split(":");
  if (parts.length > 3 || parts.includes(""))
    throw mount.error(
      `the mount ${mount.quotedText()} is not SOURCE:TARGET[:OPTIONS]: if it has a variable, set that in .env`,
    );
  const [source = "", target, written = ""] = parts;
  if (target === undefined)
    return mount.withData({ type: "volume", target: requireAbsoluteTarget(mount, source), volume: {} });
  const options = written.split(",");
  const option = (pattern: RegExp) => options.find((each) => pattern.test(each));
  const shared = { target: requireAbsoluteTarget(mount, target), read_only: options.includes("ro") || undefined };
  const bind = { selinux: option(/^z$/i), propagation: option(/^r?(shared|slave|private)$/) };
  if (!/^[./~]/.test(source))
    return mount.withData({
      type: "volume",
      source,
      ...shared,
      bind,
      volume: { nocopy: options.includes("nocopy") || undefined },
    });
  return mount.withData({ type: "bind", source: resolveBindSource(source), ...shared, bind });
}

function requireAbsoluteTarget(mount: Value, path: string): string {
  if (path.startsWith("/")) return resolvePath("/", path);
  throw mount.error(`the path ${JSON.stringify(path)} in the container is not absolute: begin it with /`);
}

export function expandDeviceSyntax(device: Value): Value {
  if (device.isMap) return device;
  const [source, second, third] = device.text().split(":");
  const isPermissions = third === undefined && /^[rwm]+$/.test(second ?? "");
  const permissions = (isPermissions ? second : third) ?? "rwm";
  return device.withData({ source, target: (!isPermissions && second) || source, permissions });
}

/** Splits a command into words like a shell, without expansion. `rest` is the text from the first shell operator on. */
export function splitCommand(command: Value): { readonly words: string[]; readonly rest: string } {
  const { words, rest } = splitShellWords(command.text());
  if (/^['"\\]/.test(rest)) throw command.error(`${command.key} has a ${rest[0]} that is not closed: close it`);
  return { words, rest };
}
