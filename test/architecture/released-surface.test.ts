/**
 * What a release offered still exists: commands and flags, the environment, MQTT topics with their fields, and
 * configuration keys. A new release adds a file to `test/fixtures/released-surface` with its additions; none loses a line.
 */
import { readdirSync, readFileSync } from "node:fs";
import type { Command, Option } from "commander";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { configurationSchema } from "#cli/configuration.ts";
import { telemetryCatalogue } from "#protocol/telemetry/catalogue.ts";
import { parseTelemetryTopic } from "#protocol/telemetry/topics.ts";
import { discoveryTopic } from "#telemetry/topics/discovery.ts";
import { programOfBramble } from "#test/support/cli/bramble-command.ts";

const fixtures = new URL("../fixtures/released-surface/", import.meta.url);
const program = programOfBramble();

for (const file of readdirSync(fixtures)) {
  const lines = readFileSync(new URL(file, fixtures), "utf8")
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"));
  describe(`release ${file.replace(".txt", "")}`, () => {
    it.each(lines)("%s", (line) => {
      const [word = "", ...rest] = line.split(" ");
      expect(missing(word, rest)).toEqual([]);
    });
  });
}

function missing(word: string, rest: readonly string[]): readonly string[] {
  const [first = "", ...more] = rest;
  switch (word) {
    case "bramble":
      return missingInCommand(rest);
    case "environment":
      return allOptions(program).some(({ envVar, long }) => envVar === first && long === more[0]) ? [] : [first];
    case "topic":
      return missingInTopic(first, more);
    case "key":
      return missingInKey(first, more);
    default:
      return [`what is ${word}?`];
  }
}

/** `get <objects...> -o,--output <form> --watch`: words, then arguments, then flags with their values. */
function missingInCommand(words: readonly string[]): readonly string[] {
  let command = program;
  let at = 0;
  for (; /^\w/.test(words[at] ?? ""); at += 1) {
    const next = command.commands.find((each) => each.name() === words[at]);
    if (next === undefined) return [`command ${words[at]}`];
    command = next;
  }
  const lost: string[] = [];
  const given: string[] = [];
  for (; /^[<[]/.test(words[at] ?? ""); at += 1) given.push(words[at] ?? "");
  const { registeredArguments: taken } = command;
  if (taken.filter(({ required }) => required).length > given.filter((each) => each.startsWith("<")).length)
    lost.push("an argument is required that was not");
  if (taken.length < given.length) lost.push(`argument ${given.at(-1)}`);
  for (const [place, argument] of given.entries())
    if (argument.includes("...") && taken[place]?.variadic !== true) lost.push(`several ${argument}`);
  while (at < words.length) {
    const flag = words[at] ?? "";
    const value = /^[<[]/.test(words[at + 1] ?? "") ? words[at + 1] : undefined;
    const option = command.options.find(({ short, long }) => [short, long].filter(Boolean).join(",") === flag);
    if (option === undefined || !takes(option, value)) lost.push([flag, value].filter(Boolean).join(" "));
    at += value === undefined ? 1 : 2;
  }
  return lost;
}

/** Whether an option can be given as it was: `<value>`, `[value]`, one of `<these|words>`, or alone. */
function takes({ required, optional, variadic, argChoices }: Option, value: string | undefined): boolean {
  if (value === undefined) return !required;
  if (value.startsWith("[")) return optional;
  const choices = value.includes("|") ? value.slice(1, -1).split("|") : [];
  return (
    (required || optional) &&
    (variadic || !value.includes("...")) &&
    choices.every((choice) => argChoices === undefined || argChoices.includes(choice))
  );
}

function allOptions(command: Command): readonly Option[] {
  return [...command.options, ...command.commands.flatMap(allOptions)];
}

function missingInTopic(pattern: string, fields: readonly string[]): readonly string[] {
  if (pattern === "homeassistant/device/#")
    return discoveryTopic("home", "b1").startsWith("homeassistant/device/") ? [] : [pattern];
  const topic = telemetryCatalogue.find((each) => each.pattern === pattern);
  const name = `bramble/home/telemetry/v1/${pattern.replaceAll(/[<>]/g, "")}`;
  if (topic === undefined || parseTelemetryTopic("home", name) === undefined) return [pattern];
  const schema: JsonSchema = z.toJSONSchema(topic.schema, { io: "output" });
  return fields.filter((field) => !hasField(schema, field.split(".")));
}

interface JsonSchema {
  readonly properties?: Readonly<Record<string, unknown>>;
  readonly items?: unknown;
}

/** `["voters[]", "node"]` */
function hasField(schema: JsonSchema, [step = "", ...rest]: readonly string[]): boolean {
  const isList = step.endsWith("[]");
  const field = schema.properties?.[isList ? step.slice(0, -2) : step] as JsonSchema | undefined;
  const found = isList ? (field?.items as JsonSchema | undefined) : field;
  return found !== undefined && (rest.length === 0 || hasField(found, rest));
}

function missingInKey(key: string, values: readonly string[]): readonly string[] {
  if (!Object.hasOwn(configurationSchema.shape, key)) return [key];
  const parsed = (text: string) => (["true", "false"].includes(text) ? text === "true" : text);
  return values.filter((value) => !configurationSchema.safeParse({ [key]: parsed(value) }).success);
}
