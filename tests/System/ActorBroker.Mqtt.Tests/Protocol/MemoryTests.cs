using ActorBroker.Client;

namespace ActorBroker.Mqtt.Tests.Protocol;

/// <summary>A node whose users share 26 MiB.</summary>
[Trait("Category", "Slow")]
public sealed class MemoryTests : RawTest
{
    private const int QuotaExceeded = 0x97;

    private static readonly string Large = new('m', 1_000_000);

    [Fact]
    public async Task Large_messages_of_many_clients_wait_for_memory_and_all_arrive()
    {
        await StartSmallAsync();
        var subscribers = await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => SubscriberAsync(Topic)));

        await Task.WhenAll(Enumerable.Range(0, 16).Select(_ => PublishAsync(new Message(Topic, Large))));

        var received = await Task.WhenAll(subscribers.Select(one => one.ReceiveAsync(16)));
        Assert.All(received.SelectMany(messages => messages), one => Assert.Equal(Large.Length, one.Rest.Length));
    }

    [Fact]
    public async Task Retained_messages_are_refused_before_they_fill_the_memory()
    {
        await StartSmallAsync();
        var client = await ConnectAsync();
        var accepted = 0;
        while (accepted < 30 && await client.TryPublishAsync(new($"r/{accepted}", Large, Retain: true)) != QuotaExceeded)
        {
            accepted++;
        }

        Assert.InRange(accepted, 5, 20);
        var received = await (await SubscriberAsync("r/+")).ReceiveAsync(accepted);
        Assert.Equal(accepted, received.DistinctBy(one => one.Topic).Count());
    }

    private Task StartSmallAsync() => StartAsync(1, options => options.Config("limits.memory", "128MiB"));
}
