// Makes one mistake in a process of its own, so that it cannot delay the other team's clients.
import { setTimeout as delay } from "node:timers/promises";
import { mistakes } from "./mistakes.mjs";
import { Team } from "./team.mjs";

const red = new Team("red");
const state = { done: 0, scale: Number(process.argv[3]) };
const report = () => process.send({ ...state, refusals: [...red.refusals] });
process.on("uncaughtException", red.note).on("disconnect", () => process.exit());
setInterval(report, 200);
await delay(process.argv[4] * 1000);
await mistakes[process.argv[2]].make(red, state).catch(red.note);
state.isOver = true;
