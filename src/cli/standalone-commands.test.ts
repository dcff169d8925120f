import type { Command } from "commander";
import { expect, it } from "vitest";
import { programOfBramble, standaloneProgramOf } from "#test/support/cli/bramble-command.ts";
import { findCommandWord } from "./leading-options.ts";

function outline(command: Command): unknown {
  return {
    aliases: command.aliases(),
    help: command.helpInformation(),
    options: command.options.map(({ flags }) => flags),
    commands: command.commands.map(outline),
  };
}

it("a command is the same alone as in the whole program, where capabilities could have added to it", async () => {
  const { commands } = programOfBramble();
  const programs = await Promise.all(commands.map((command) => standaloneProgramOf(command.name())));
  const compared = commands.flatMap((command, index) => {
    const alone = programs[index]?.commands.find((each) => each.name() === command.name());
    if (alone === undefined) return [];
    expect(outline(alone)).toEqual(outline(command));
    return command.name();
  });
  expect(compared).toEqual(expect.arrayContaining(["get", "describe", "logs", "exec", "create", "cp"]));
});

it.each(["get pods", "-n get get pods", "--kubeconfig=a --context b get pods"])(
  "the command of `%s` is get",
  (line) => {
    expect(findCommandWord(line.split(" "))).toBe("get");
  },
);
