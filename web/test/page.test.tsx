import { cleanup, configure, fireEvent, render, screen, waitFor } from "@testing-library/preact";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { App } from "../src/App";
import { session } from "../src/api/client";
import { go } from "../src/router";
import { answer } from "./fixtures";

const asked: string[] = [];
configure({ asyncUtilTimeout: 15_000 }); // a busy machine

beforeEach(() => {
    asked.length = 0;
    vi.stubGlobal("fetch", async (url: string, given: RequestInit) => {
        asked.push(`${given.method} ${url}`);
        const found = answer(given.method ?? "GET", url, given.body ? JSON.parse(String(given.body)) : null);
        return new Response(JSON.stringify(found ?? { error: "NOT_FOUND", message: "There is no such route." }), { status: found === null ? 404 : 200 });
    });
    vi.stubGlobal("EventSource", undefined);
});

afterEach(async () => {
    cleanup();
    // Views and charts load lazily, and Vitest fails the run if an import outlives the test environment.
    await vi.dynamicImportSettled();
    session.value = null;
});

async function open(path: string): Promise<void> {
    go(path);
    render(<App />);
    await screen.findByRole("heading", { level: 1 });
}

it("asks a node that is starting until it serves", async () => {
    const serving = fetch;
    let turns = 0;
    vi.stubGlobal("fetch", async (url: string, given: RequestInit) =>
        turns++ === 0 ? new Response(JSON.stringify({ error: "NOT_SERVING", message: "the node is starting: opening logs" }), { status: 503 }) : serving(url, given));
    go("/topics");
    render(<App />);

    await screen.findByText("the node is starting: opening logs");
    await screen.findByRole("heading", { level: 1 });
    expect(screen.queryByRole("alert")).toBeNull();
});

it("shows why a node is sick", async () => {
    const healthy = fetch;
    const problems = [{ level: "critical", what: "Broker 2 has a hung disk.", advice: "Check the device.", link: "/nodes/2" }];
    const health = { disk: "hung", syncLatencyMs: 1500, demoted: true, clock: "confirmed", clockOffsetMs: -12, problems };
    vi.stubGlobal("fetch", async (url: string, given: RequestInit) => {
        const response = await healthy(url, given);
        return url.endsWith("/nodes/2") ? Response.json({ ...await response.json(), health }) : response;
    });
    await open("/nodes/2");

    await screen.findByText("Broker 2 has a hung disk.");
    for (const text of ["hung disk", "1500 ms", "−12 ms"]) {
        expect(screen.queryByText(text)).not.toBeNull();
    }
});

it("draws only the rows near the window, of ten thousand", async () => {
    await open("/topics");
    await screen.findByText("clicks.eu-west");

    expect(screen.getByRole("table").getAttribute("aria-rowcount")).toBe("10005");
    expect(document.querySelectorAll("tbody tr").length).toBeLessThan(120);
});

it("finds topics by words, and keeps them in the address", async () => {
    await open("/topics");
    fireEvent.input(await screen.findByLabelText("Search topics"), { target: { value: "eu clicks" } });

    expect(await screen.findByText("1 of 10,004 topics")).toBeTruthy();
    expect(location.search).toBe("?q=eu+clicks");
});

it("shows hostile values as text", async () => {
    await open("/topics/orders/messages");
    await screen.findAllByText(/<script>alert\(2\)<\/script>/);

    expect(document.querySelector("main script, main img")).toBeNull();
});

it("deletes only what was named", async () => {
    await open("/topics/orders");
    fireEvent.click(await screen.findByRole("button", { name: "Delete" }));
    const [, act] = await screen.findAllByRole("button", { name: "Delete", hidden: true });
    const name = screen.getByLabelText(/Type its name/);

    fireEvent.input(name, { target: { value: "order" } });
    expect((act as HTMLButtonElement).disabled).toBe(true);
    fireEvent.input(name, { target: { value: "orders" } });
    await waitFor(() => expect((act as HTMLButtonElement).disabled).toBe(false));
    fireEvent.click(act!);

    await waitFor(() => expect(asked).toContain("DELETE /api/v1/topics/orders"));
    await waitFor(() => expect(location.pathname).toBe("/topics"));
});

it("reports a partition that failed instead of success", async () => {
    const serving = fetch;
    const results = [{ partition: 0, error: null }, { partition: 1, error: "POLICY_VIOLATION" }];
    vi.stubGlobal("fetch", async (url: string, given: RequestInit) =>
        url.endsWith("/delete-records") ? new Response(JSON.stringify(results)) : serving(url, given));
    await open("/topics/orders");
    fireEvent.click(await screen.findByRole("button", { name: "Delete records" }));
    fireEvent.submit((await screen.findByLabelText("Before offset")).closest("form")!);

    expect(await screen.findByText("The operation failed for 1 of 2 partitions.")).toBeTruthy();
    expect(screen.getByText("Partition 1: POLICY_VIOLATION")).toBeTruthy();
});

it("leaves out what the broker has no route for", async () => {
    await open("/topics/orders/messages");
    await screen.findByRole("button", { name: "Produce" });

    expect(screen.queryByRole("button", { name: "Follow" })).toBeNull(); // the fixtures have no tail
});

it("pages a long list of groups, and returns to the first page for a new search", async () => {
    const others = fetch;
    vi.stubGlobal("fetch", async (url: string, given: RequestInit) => {
        const response = await others(url, given);
        const headers = { "X-Total-Count": "2500", "X-Unfiltered-Count": "2500" };
        return url.includes("/groups?") ? Response.json(await response.json(), { headers }) : response;
    });
    await open("/groups");

    fireEvent.click(await screen.findByRole("button", { name: "Next" }));
    await screen.findByText("Page 2 of 3");
    fireEvent.input(screen.getByRole("searchbox"), { target: { value: "bill" } });
    await screen.findByText("Page 1 of 3");

    expect(asked).toContain("GET /api/v1/groups?sort=-lag&offset=1000&limit=1000");
    expect(asked.at(-1)).toBe("GET /api/v1/groups?search=bill&sort=-lag&offset=0&limit=1000");
});

it("resets to a timestamp only when it has one", async () => {
    await open("/groups/billing");
    fireEvent.click(await screen.findByRole("button", { name: "Reset offsets" }));
    const reset = await screen.findByRole<HTMLButtonElement>("button", { name: "Reset", hidden: true });
    await waitFor(() => expect(reset.disabled).toBe(false));

    fireEvent.change(screen.getByLabelText("Reset to"), { target: { value: "time" } });

    await screen.findByText("Enter a time to see the new offsets.");
    expect(reset.disabled).toBe(true);
});

it("continues a search by itself until it is canceled", async () => {
    const others = fetch;
    const searches: { url: string; signal: AbortSignal }[] = [];
    vi.stubGlobal("fetch", async (url: string, given: RequestInit) => {
        if (!url.includes("/messages?")) {
            return others(url, given);
        }

        searches.push({ url, signal: given.signal! });
        const page = { records: [], scanned: 100, scannedBytes: 1024, remaining: 1000 - 100 * searches.length, stopped: "budget" };
        return searches.length <= 2 ? Response.json({ ...page, more: `cursor:${searches.length}` }) : new Promise(() => undefined);
    });
    await open("/topics/orders/messages?filter=needle");

    await screen.findByText(/200 of about 1,000 records/);
    fireEvent.click(screen.getByRole("button", { name: "Cancel" }));

    await screen.findByRole("button", { name: "Continue the search" });
    expect(searches[2]!.url).toContain("from=cursor%3A2");
    expect(searches[2]!.signal.aborted).toBe(true);
});

it("opens the best match of the search box", async () => {
    await open("/");
    const box = screen.getByLabelText("Find anything");

    fireEvent.input(box, { target: { value: "payments" } });
    fireEvent.keyDown(box, { key: "Enter" });

    await waitFor(() => expect(location.pathname).toBe("/topics/payments"));
});
