import { beforeEach, expect, it } from "vitest";
import { Oracle, type Statement } from "./oracle.ts";
import { contentOf, type Found } from "./stage.ts";

let oracle: Oracle;
let instances: number;

const files = (claim: string, ...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, contentOf("notes", claim, name)]));
const owed = (trashSinceMs = 0) => oracle.owed(trashSinceMs).map(({ claim, file }) => `${claim}/${file}`);
const copyUntil = (untilMs: number): Statement[] => [
  { namespace: "notes", claim: "db", board: "b1", spares: [{ place: "b2", untilMs }] },
];

function start(board: string, found: Found, wasPromoted = false): void {
  instances += 1;
  const about = { instance: `${instances}`, namespace: "notes", board, isReader: false, isCutOff: false };
  oracle.observe({ type: "start", ...about, found }, { wasPromoted });
}

function write(claim: string, file: string, atMs: number): void {
  oracle.observe({ type: "write", instance: `${instances}`, claim, file, atMs }, { wasPromoted: false });
}

function agreeToLose(sinceMs: number, claims = ["db"]): void {
  oracle.consent({ namespace: "notes", claims, sinceMs, board: "b1", replaces: false, acceptsDamage: false })();
}

beforeEach(() => {
  oracle = new Oracle();
  instances = 0;
  start("b1", { db: {} });
  write("db", "w1", 10);
  write("db", "w2", 20);
});

it.for<[string, Found]>([
  ["an empty volume", { db: {} }],
  ["older data", { db: files("db", "w1") }],
  ["damaged data", { db: files("db", "w2") }],
  ["damaged data", { db: { ...files("db", "w1"), w2: "" } }],
  ["data of another claim", { db: files("db", "w1", "w2"), files: files("db", "w1") }],
])("objects to a start with %s", ([text, found]) => {
  expect(() => start("b2", found)).toThrow(text);
});

it("objects to old data in a new claim of the same name", () => {
  oracle.createdAnew("notes");
  expect(() => start("b1", { db: files("db", "w1", "w2") })).toThrow("data of another claim");
});

it("objects to claims from two moments, also after a promotion", () => {
  write("files", "w3", 30);
  agreeToLose(15, ["db", "files"]);
  expect(() => start("b2", { db: files("db", "w1"), files: files("files", "w3") })).toThrow("two moments");
});

it("accepts older data only as far as the user has agreed, and the newer writes stay owed", () => {
  agreeToLose(15);
  expect(() => start("b2", { db: {} })).toThrow("db/w1 is missing");
  oracle.beginRecovery();
  start("b2", { db: files("db", "w1") });
  expect(owed()).toEqual(["db/w2"]);
});

it("a dead board excuses only what is within the stated age of the copy, until that dies too", () => {
  oracle.destroyed("b1", "notes", ["db"], copyUntil(15), 30);
  expect(owed()).toEqual(["db/w1"]);
  expect(() => start("b2", { db: {} }, true)).toThrow("db/w1 is missing");
  oracle.destroyed("b2", "notes", ["db"], [], 40);
  expect(owed()).toEqual([]);
});

it("deleted data is owed for its time in the trash, and retained data for ever", () => {
  oracle.givenUp("notes", ["db"], 100, true);
  oracle.trashEmptied();
  expect(owed(1_000)).toEqual(["db/w1", "db/w2"]);
  oracle.givenUp("notes", ["db"], 100);
  expect([owed(99), owed(100)]).toEqual([["db/w1", "db/w2"], []]);
});
