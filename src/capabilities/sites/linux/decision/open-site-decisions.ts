/** Connects the decision between a site's boards to this board's mesh, certificate and disk. */
import { readFile } from "node:fs/promises";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { PartLoop } from "#lib/parts/part-loop.ts";
import { gatewayOf } from "#network/render/links.ts";
import type { SharedContext } from "#platform/board/board-part.ts";
import { isReachable } from "#platform/host/network/is-reachable.ts";
import { lanLinks } from "#platform/host/network/own-address.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import type { DecisionRecords } from "../../board/decision/decision-records.ts";
import type { OpenDecisions, OpenDecisionsOptions, RecordFile, SiteNetwork } from "../../board/decision/ports.ts";
import { SiteDecisions } from "../../board/decision/site-decisions.ts";
import { decisionPort, SiteLinks } from "./site-links.ts";

const lastQuestionMs = 1_000;

const cannotListen: Fault = {
  reason: "StandbysNotDecided",
  message: "the board cannot hear the other boards of its site, so standbys may not take over",
  remedy: `see bramble doctor on the board; if port ${decisionPort} is in use, find the program with: ss -ltnp`,
  condition: "Degraded",
};

/** Reports its own faults to the board's health table. */
export async function openSiteDecisions(context: SharedContext, options: OpenDecisionsOptions): Promise<OpenDecisions> {
  const { node, board, clock, random, desired } = context;
  const path = join(board.directory.path, "standby-decisions.json");
  const findAddress = (name: string) => {
    const range = desired.slice.value.view.node(name)?.spec.podCIDR;
    return range === undefined ? undefined : gatewayOf(range).address;
  };
  const links: SiteLinks = new SiteLinks({
    node,
    port: decisionPort,
    findAddress,
    credentials: () => board.credentials.current,
    reply: (from, question) => site.reply(from, question),
    onConnection: (address) => site.noteConnection((name) => findAddress(name) === address),
  });
  const site = new SiteDecisions({
    node,
    clock,
    random,
    network: { ...createNetwork(links, findAddress), hasLan: () => hasLan(context.address) },
    file: await openRecordFile(path, () => loop.wake()),
    onChange: () => queueMicrotask(options.onChange),
  });
  let desiredAddress: string | undefined;
  let listeningAt: string | undefined;
  const reconcile = async () => {
    const address = desiredAddress;
    if (address !== listeningAt) {
      listeningAt = undefined;
      if (address === undefined) links.stopListening();
      else await links.listen(address);
      listeningAt = address;
    }
    return { faults: listRecordFaults(site.records, path) };
  };
  const loop = new PartLoop({ name: "site-decisions", failure: cannotListen, reconcile, isReportedElsewhere }, context);
  const endRenewals = board.credentials.onChange(() => links.renewCertificate());
  return {
    get decisions() {
      return site.decisions;
    },
    update(pods) {
      site.update(pods);
      desiredAddress = pods.length === 0 ? undefined : findAddress(node);
      if (desiredAddress !== listeningAt) loop.wake();
    },
    announceStop: (endedPods) => new Promise((resolve) => site.announceStop(endedPods, resolve)),
    async stop() {
      await loop.stop();
      endRenewals();
      links.stopListening();
      const questions = [...site.stop()];
      await Promise.all(questions.map(([name, question]) => links.ask(name, question, lastQuestionMs)));
      links.close();
    },
  };
}

/** The network's part reports a bridge that lacks its address, as it does for a moment after each boot. */
function isReportedElsewhere(error: unknown): boolean {
  return hasErrorCode(error, "EADDRNOTAVAIL");
}

function createNetwork(
  links: SiteLinks,
  findAddress: (board: string) => string | undefined,
): Omit<SiteNetwork, "hasLan"> {
  return {
    ask: (board, question, done) => void links.ask(board, question).then(done),
    probe(board, done) {
      const address = findAddress(board);
      void (address === undefined ? Promise.resolve(false) : isReachable(address)).then(done);
    },
  };
}

/** Node lists only the interfaces that have a carrier. The board's own address also counts if it has no range. */
function hasLan(ownAddress: string | undefined): boolean {
  const interfaces = networkInterfaces();
  const hasOwnAddress = Object.values(interfaces).some((all) => all?.some(({ address }) => address === ownAddress));
  return hasOwnAddress || lanLinks(interfaces).length > 0;
}

async function openRecordFile(path: string, onWritten: () => void): Promise<RecordFile> {
  return {
    // A file that cannot be read counts as damaged, never as absent.
    text: await readFile(path, "utf8").catch((thrown: unknown) => (hasErrorCode(thrown, "ENOENT") ? undefined : "")),
    write(text, done) {
      void writeDurably(path, text)
        .then(() => undefined, messageOf)
        .then(done)
        .then(onWritten);
    },
  };
}

function listRecordFaults({ failure, hasLostRecords }: DecisionRecords, path: string): readonly Fault[] {
  const notStored: Fault = {
    reason: "StandbyDecisionNotStored",
    message: `standbys may not take over, because the board cannot store its decisions: ${failure}`,
    remedy: "free space on its disk, or replace the card; see bramble doctor on the board",
    condition: "Degraded",
  };
  const lost: Fault = {
    reason: "StandbyDecisionsLost",
    message: `${path} was damaged, so the board abstains from takeovers that it may have agreed to`,
    remedy: "switch on the other boards of the site; if the fault stays, delete the pods that have a standby there",
    condition: "Degraded",
  };
  return [...(failure === undefined ? [] : [notStored]), ...(hasLostRecords ? [lost] : [])];
}
