/** One suite for both ways of linking a fleet. */
import { EmbeddedRig, SharedRig } from "#test/support/platform/mqtt/links-rigs.ts";
import { describeStreams } from "#test/support/platform/mqtt/streams-conformance.ts";

describeStreams("the voters' own brokers", EmbeddedRig.open);
describeStreams("one Mosquitto for all", SharedRig.open);
