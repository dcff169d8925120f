/** One suite for both ways of linking a fleet. */
import { describeLinks } from "#test/support/platform/mqtt/links-conformance.ts";
import { EmbeddedRig, SharedRig } from "#test/support/platform/mqtt/links-rigs.ts";

describeLinks("the voters' own brokers", EmbeddedRig.open);
describeLinks("one Mosquitto for all", SharedRig.open);
