namespace ActorBroker.Azure.Tests.ServiceBus;

/// <summary>What other SDKs and frameworks rely on, although Azure does not document it.</summary>
[Collection(nameof(AzureClusters))]
public sealed class BusClientHabitTests(AzureClusters clusters)
{
    [Fact]
    public async Task A_message_without_an_id_gets_one_that_does_not_change()
    {
        var queue = await clusters.Single.CreateAsync();
        await using var client = clusters.Single.CreateClient();
        await client.SendAsync(queue, "a", "b");
        var receiver = client.CreateReceiver(queue);

        var got = await receiver.NextAsync(2);
        await receiver.DeadLetterMessageAsync(got[0]);

        Assert.Matches("^[0-9a-f]{32}$", got[0].MessageId);
        Assert.NotEqual(got[0].MessageId, got[1].MessageId);
        Assert.Equal(got[0].MessageId, (await client.CreateReceiver($"{queue}/$DeadLetterQueue").NextAsync()).MessageId);
    }

    [Fact]
    public async Task A_canceled_wait_for_a_session_does_not_keep_the_next_one()
    {
        var queue = await clusters.Single.CreateAsync(static entity => entity with { RequiresSession = true });
        await using var client = clusters.Single.CreateClient();
        await using var other = clusters.Single.CreateClient();
        using var cancellation = new CancellationTokenSource();
        await client.AcceptSessionAsync(queue, "connects");
        var waiting = client.AcceptNextSessionAsync(queue, cancellationToken: cancellation.Token);
        await client.AcceptSessionAsync(queue, "follows-the-attach");

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await client.CreateSender(queue).SendMessageAsync(new("x") { SessionId = "next" });

        Assert.Equal("next", (await other.AcceptNextSessionAsync(queue)).SessionId);
    }
}
