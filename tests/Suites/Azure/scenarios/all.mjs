import { describe } from "node:test";
import administration from "./administration.mjs";
import generic from "./generic.mjs";
import grid from "./grid.mjs";
import hubs from "./hubs.mjs";
import queues from "./queues.mjs";
import sessions from "./sessions.mjs";
import { warmUp } from "./support.mjs";
import topics from "./topics.mjs";

await warmUp();

// Most of a scenario's time is waiting for a lock, a schedule or a drain.
for (const [name, scenarios] of Object.entries({ administration, queues, topics, sessions, hubs, generic, grid })) {
    describe(name, { concurrency: 6 }, scenarios);
}
