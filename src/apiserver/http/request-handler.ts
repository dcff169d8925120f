/** Serves one HTTPS request: finds its route, applies the limits, checks access, and sends the response. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { assert } from "#lib/assert.ts";
import { findExpiryNotice } from "../authentication/certificate-expiry.ts";
import { toErrorStatus } from "../error-reply.ts";
import { RequestMeters } from "../metrics/request-meters.ts";
import { findUnknownNamePage, refuseForeignPages } from "./foreign-pages.ts";
import type { HttpExchange, HttpServices } from "./http-exchange.ts";
import { type Answer, httpRoutes, type Route } from "./http-routes.ts";
import { refuseUpload } from "./refuse-upload.ts";
import { admissions, parseRequestLine } from "./request-access.ts";
import { createInFlightLimit, type InFlight, LargeBodies, makeReleasable, runWithinLimits } from "./request-limits.ts";
import { ResponseBudgets } from "./send-pieces.ts";
import { apiReply, sendReply } from "./send-reply.ts";
import { asksForList } from "./serve-api.ts";

const requestsMax = 200;
const streamsMax = 1000;
/** The most concurrent lists. They wait for one another, and must leave capacity for quick requests. */
const listsMax = 100;
/** The most concurrent join requests. Anybody may send them, so they must leave capacity for other clients. */
const joinsMax = 20;

/** One shared error object, because creating a stack trace would cost each request 2.5 % of its time. */
const clientGone = new Error("the client is gone");

/** Creates the handler of HTTPS requests. It never rejects: an error is sent to the client, or ends the connection. */
export function createRequestHandler(options: HttpServices) {
  const requests = createInFlightLimit(requestsMax);
  const streams = createInFlightLimit(streamsMax);
  const joins = createInFlightLimit(joinsMax);
  const lists = createInFlightLimit(listsMax);
  const largeBodies = new LargeBodies();
  const budgets = new ResponseBudgets();

  const meters = new RequestMeters(options.metrics, options.clock, () => options.apiServer.kinds.builtIn.resources);
  const routes = httpRoutes(options);

  /** Returns the limits for a request. `place` and `listPlace` are its slots among all requests and among lists. */
  function limitsOf(
    { limit }: Route,
    { request, target, method }: HttpExchange,
    place: InFlight,
    listPlace: InFlight,
  ): InFlight[] {
    switch (limit) {
      case "none":
        return [];
      case "joins":
        return [joins];
      case "requests": {
        const special = asksForList(method, target) ? listPlace : largeBodies.inFlightLimitOf(request);
        return special === undefined ? [place] : [place, special];
      }
    }
  }

  return async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const gone = new AbortController();
    const end = meters.begin(request);
    const trail = options.apiServer.access.audit?.trailOf(request);
    const notice = findExpiryNotice(request.socket);
    if (notice !== undefined) response.setHeader("warning", `299 - "${notice.text}"`);
    let isAnswered = false;
    response.on("close", () => {
      // Skip the abort after a complete response: nothing is left to cancel, and it adds 2 % to a write's cost.
      if (!isAnswered || !response.writableFinished) gone.abort(clientGone);
      end(response.headersSent ? response.statusCode : 0);
      trail?.logCompletion(response.headersSent ? response.statusCode : undefined);
    });
    try {
      const place = makeReleasable(requests);
      const listPlace = makeReleasable(lists);
      const stepAside = () => {
        place.leave();
        listPlace.leave();
      };
      const { target, method } = parseRequestLine(request);
      const exchange = { request, response, target, method, signal: gone.signal, stepAside, largeBodies, budgets };
      const route = routes.find(({ match }) => match(exchange));
      assert(route !== undefined, "the last route matches every request");
      const given = await runWithinLimits(limitsOf(route, exchange, place, listPlace), () =>
        serveRoute(route, exchange, options),
      );
      isAnswered = given === undefined;
      if (typeof given === "function") await runWithinLimits([streams], given);
    } catch (thrown) {
      if (gone.signal.aborted) return;
      await sendRefusal(request, response, thrown, options);
    }
  };
}

/** Returns the route's result. A reply is sent here; a function is returned to the caller, and counts as a stream. */
async function serveRoute(
  route: Route,
  exchange: HttpExchange,
  { apiServer, isOwnHost }: HttpServices,
): Promise<Answer> {
  const { request, response } = exchange;
  const advice = findUnknownNamePage(request, isOwnHost);
  if (advice !== undefined) {
    await sendReply(request, response, advice);
    return advice;
  }
  refuseForeignPages(request, isOwnHost);
  const caller = await admissions[route.access](request, apiServer.access);
  const given = await route.serve(exchange, caller);
  if (typeof given === "object") await sendReply(request, response, given);
  if (typeof given === "function" && caller !== undefined && "isStillAllowed" in caller)
    apiServer.access.openRequests.add(response, caller.isStillAllowed);
  return given;
}

/** Sends an error as a `Status`, or closes the connection if the response has already begun. */
async function sendRefusal(
  request: IncomingMessage,
  response: ServerResponse,
  thrown: unknown,
  { log, clock }: HttpServices,
): Promise<void> {
  const { code, status } = toErrorStatus(thrown, log);
  if (response.headersSent) {
    response.destroy();
    return;
  }
  if (code === 413 && !request.complete) return refuseUpload(request, response, apiReply(code, status), clock);
  // Close the connection, because the rest of the refused body is not read.
  if (!request.complete) response.setHeader("connection", "close");
  await sendReply(request, response, apiReply(code, status));
}
