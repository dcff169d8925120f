import type { RunCommand } from "#platform/host/run-command.ts";

/**
 * Everything that Bramble could leave in a board's kernel: rules, interfaces, addresses, routes and settings, as text.
 * Counters aside, which packets change.
 */
export function networkState(run: RunCommand): Promise<string> {
  return run([
    "sh",
    "-c",
    `nft --stateless list ruleset; iptables-save | sed '/^#/d; s/\\[[0-9:]*\\]//'; ip -o link; ip -o address; ip rule
    ip route show table all; sysctl -a --pattern '^net[.](ipv4|ipv6|bridge)[.]' 2>/dev/null | grep -v _count`,
  ]);
}
