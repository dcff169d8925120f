/** The requests of `bramble ssh` and `bramble tunnel` to a voter. */
import { joinHostAndPort } from "#lib/endpoint.ts";
import type { StreamRequest } from "#protocol/board-stream.ts";

export type AccessRequest = Extract<StreamRequest, { readonly type: "remoteAccess" }>;
export type AccessTarget = AccessRequest["target"];

/** The path of each kind of target. The board's name follows it. */
export const accessPaths = { ssh: "/bramble/v1/ssh/", tunnel: "/bramble/v1/tunnel/" } as const;

export function buildAccessPath(board: string, request: Pick<AccessRequest, "target" | "action" | "id">): string {
  const { target, action, id } = request;
  const device = target.type === "tunnel" ? `&host=${encodeURIComponent(target.host)}&port=${target.port}` : "";
  return `${accessPaths[target.type]}${board}?action=${action}&id=${id}${device}`;
}

/** Names the target for messages and logs: `sshd`, `192.168.1.50:80` or `[fd00::5]:80`. */
export function describeTarget(target: AccessTarget): string {
  return target.type === "ssh" ? "sshd" : joinHostAndPort(target.host, target.port);
}
