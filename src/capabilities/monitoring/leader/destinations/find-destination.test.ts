import { expect, it } from "vitest";
import { findDestination } from "./find-destination.ts";

it.each([
  ["p%40ss", "p@ss"],
  ["100%sure", "100%sure"],
  ["50%=half", "50%=half"],
  ["50%be=ü", "50%be=ü"],
  ["100%sure%41", "100%sure%41"],
  ["me@home", "me@home"],
  ["", undefined],
])("reads %s in a URL's credentials as %s", (written, meant) => {
  const url = `https://${written}:${written}@alerts.example/hook`;
  const destination = findDestination({ url }, ["https"], { secrets: new Map(), services: new Map() });
  expect(destination).toMatchObject({ url: "https://alerts.example/hook", username: meant, password: meant });
});
