/** The waiting list, with twins, a full list and an open form. */
import type { Page } from "playwright-core";
import { type WaitingList, waitingListPath } from "#protocol/waiting-boards.ts";

const board = {
  token: "abcdef",
  serial: "10000000a3b4c5d6",
  model: "Raspberry Pi 4 Model B Rev 1.4",
  address: "192.168.1.57",
  name: "raspberrypi",
  sinceMs: Date.now() - 600_000,
  hasTwin: true,
};

const full: WaitingList = {
  boards: [
    { ...board, id: "3f9c01aa52d7" },
    { ...board, id: "b20e77c41f08", serial: "x".repeat(64), hasTwin: false, decision: "denied" },
  ],
  fullTokens: ["abcdef"],
};

export const waitingPages = [
  {
    name: "waiting",
    hash: "#/waiting",
    answers: { [waitingListPath]: full },
    emptyAnswers: { [waitingListPath]: { boards: [], fullTokens: [] } },
    prepare: (page: Page) => page.getByRole("button", { name: "Approve…" }).first().click(),
  },
];
