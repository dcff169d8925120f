import { expect, it, vi } from "vitest";
import { UsageError } from "#lib/errors.ts";
import { LinkError, LoginPromptError } from "../cli/board-shell.ts";
import { loginFailure } from "./ssh-failure.ts";

const changedKey = [
  "@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @",
  "Offending ED25519 key in /Users/ada/.ssh/known_hosts:3",
  "Host key for [shed]:2222 has changed and you have requested strict checking.",
  "Host key verification failed.",
].join("\r\n");

it.each([
  [changedKey, UsageError, 'ssh-keygen -f "/Users/ada/.ssh/known_hosts" -R "[shed]:2222"'],
  ["Host key verification failed.", LoginPromptError, "run `ssh pi@shed` once"],
  ["pi@shed: Permission denied (publickey,password).", LoginPromptError, "`ssh-copy-id pi@shed`"],
  ["ssh: Could not resolve hostname shed: Name or service not known", LinkError, "(ssh: Could not resolve hostname"],
  ["ssh: connect to host shed port 22: Connection refused", LinkError, "SSH is turned on"],
  ["System is booting up.\npi@shed: Permission denied (publickey).", LinkError, "cannot be reached"],
  ["/home/ada/.ssh/config: terminating, 1 bad configuration options", UsageError, "cannot use its settings"],
])("explains %j", (stderr, kind, message) => {
  const error = loginFailure("pi@shed", `${stderr}\r\n`);
  expect(error.constructor).toBe(kind);
  expect(error.message).toContain(message);
});

it.each([
  ["darwin", "No route to host", true],
  ["darwin", "Connection refused", false],
  ["linux", "No route to host", false],
] as const)("on %s, %j names the permission for the local network: %s", (platform, reason, isNamed) => {
  using _ = vi.spyOn(process, "platform", "get").mockReturnValue(platform);
  const { message } = loginFailure("pi@shed", `ssh: connect to host shed port 22: ${reason}\r\n`);
  expect(message.includes("Privacy & Security > Local Network")).toBe(isNamed);
});
