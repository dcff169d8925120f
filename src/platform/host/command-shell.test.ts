import { expect, it, vi } from "vitest";
import { UsageError } from "#lib/errors.ts";
import { runInShell } from "./command-shell.ts";
import { CommandError } from "./run-command.ts";

const failure = (running: Promise<string>) => running.catch((thrown: unknown) => thrown);

it("ends a command that takes too long, and tells those behind it why they were not run", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const hanging = failure(runInShell(["sleep", "600"]));
  const behind = failure(runInShell(["echo", "behind"]));
  vi.advanceTimersByTime(30_000);
  vi.useRealTimers();
  expect(await hanging).toMatchObject({ message: "sleep 600 did not end within 30 s" });
  expect(await behind).toMatchObject({
    message: "echo behind was not run: a command before it did not end within 30 s",
  });
  expect(await runInShell(["echo", "again"])).toBe("again");
});

it("runs commands in their order, each with its own words and input", async () => {
  const words = ["a b", "it's", "$HOME", "`id`", "*", "", "\\"];
  const print = (word: string) => runInShell(["printf", "%s|", word]);
  expect(await Promise.all(words.map(print))).toEqual(words.map((word) => `${word}|`));
  expect(await runInShell(["cat"], "$HOME\n'`id`\\")).toBe("$HOME\n'`id`\\");
  expect(await runInShell(["cat"])).toBe("");
});

it("throws the status and the errors of a command, and runs the next one", async () => {
  const failing = failure(runInShell(["sh", "-c", "echo no such link >&2; exit 2"]));
  const next = runInShell(["echo", "next"]);
  const thrown = await failing;
  expect(thrown).toBeInstanceOf(CommandError);
  expect(thrown).toMatchObject({ status: 2, stderr: "no such link" });
  expect(await next).toBe("next");
});

it("refuses an input that would end too early, and gives the next command its own answer", async () => {
  const refused = failure(runInShell(["cat"], "one\n~~~\ntwo"));
  const next = runInShell(["echo", "next"]);
  expect(await refused).toMatchObject({ message: expect.stringContaining("no input has a line ~~~") });
  expect(await next).toBe("next");
});

it("names a missing program", async () => {
  const thrown = await failure(runInShell(["no-such-program"]));
  expect(thrown).toBeInstanceOf(UsageError);
  expect(thrown).toMatchObject({ message: expect.stringContaining("no-such-program is missing") });
});

it("rejects what a killed shell has not run, and starts another shell", async () => {
  const killed = failure(runInShell(["sh", "-c", "kill -KILL $PPID"]));
  const behind = failure(runInShell(["echo", "behind"]));
  expect(await killed).toMatchObject({ message: expect.stringContaining("was interrupted") });
  expect(await behind).toMatchObject({ message: "echo behind was not run: a command before it was interrupted" });
  expect(await runInShell(["echo", "again"])).toBe("again");
});
