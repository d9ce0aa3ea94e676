using ActorBroker.FaultHarness;

namespace ActorBroker.Guarantees.Flows;

internal sealed class StompFlow() : Flow("stomp", "STOMP queue", FlowRoles.Store, "queues", "stomp")
{
    protected override Promise Promise => QueueOrder;

    public override string[] Topics => [$"queue.{Name}"];

    protected override async Task WriteAsync(string body, CancellationToken cancellation) =>
        await (await ClientAsync(cancellation)).CallAsync($"SEND\ndestination:/queue/{Name}", body, cancellation);

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        using var client = await StompClient.OpenAsync(Site.Entry.StompAddress.Port, cancellation);
        await client.ConnectAsync("", cancellation);
        await client.CallAsync($"SUBSCRIBE\nid:1\ndestination:/amq/queue/{Name}\nack:client-individual", "", cancellation);
        while (Recorder.Missing is not [])
        {
            var message = await client.ReceiveAsync(cancellation);
            Recorder.Receive(message.Body, message["redelivered"] == "true");
            await client.SendAsync($"ACK\nid:{message["ack"]}", "", cancellation);
        }

        await client.CallAsync("DISCONNECT", "", cancellation);
    }

    private Task<StompClient> ClientAsync(CancellationToken cancellation) => UseAsync(
        async () =>
        {
            var client = await StompClient.OpenAsync(Site.Entry.StompAddress.Port, cancellation);
            await client.ConnectAsync("", cancellation);
            return client;
        },
        client => Task.Run(client.Dispose));
}
