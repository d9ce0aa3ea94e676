using RabbitMQ.Client;

namespace ActorBroker.Guarantees.Tests.Teams;

/// <summary>The messages of a binding whose creator has lost access.</summary>
[Trait("Category", "Slow")]
public sealed class HeldMessageTests : TeamTest
{
    [Fact]
    public async Task They_wait_in_order_across_a_restart_until_another_user_declares_the_binding()
    {
        await StopBindingAsync();
        string[] texts = [.. Enumerable.Range(0, 700).Select(static number => $"{number}")];
        foreach (var text in texts)
        {
            await SendAsync(Blue, "blue.news", "", text);
        }

        await RestartAsync();
        var admin = await ChannelAsync("admin");
        await ExpectAsync(admin, "red.inbox");
        await admin.QueueBindAsync("red.inbox", "blue.news", "");

        await ExpectAsync(admin, "red.inbox", texts);
        Assert.Contains("No losses", await RunAsync("losses"), StringComparison.Ordinal);
    }

    /// <summary>Only the first 500 wait for a retry. Each round meets another phase of their timer.</summary>
    [Fact]
    public async Task Later_ones_do_not_overtake_earlier_ones_when_the_permission_returns()
    {
        var restore = await StopBindingAsync();
        string[] texts = [.. Enumerable.Range(0, 520).Select(static number => $"{number}")];
        for (var round = 0; round < 4; round++)
        {
            await Task.WhenAll(texts.Select(text => SendAsync(Blue, "blue.news", "", text)));

            await restore();

            await ExpectAsync(Red, "red.inbox", texts);
            restore = await WithdrawAsync(AclOperation.Read, "exchange.blue.news");
        }
    }

    [Fact]
    public async Task A_user_who_may_read_all_topics_cannot_read_them()
    {
        await StopBindingAsync();
        await SendAsync(Blue, "blue.news", "", "private");
        await AddAclAsync(AclPermission.Allow, AclOperation.Read, new(AclResourceType.Topic, "*"));

        var held = Assert.Single(await ListHeldAsync());

        Assert.Equal(Protocol.ErrorCode.TopicAuthorizationFailed, (await AdminOf("red").DescribeTopicsAsync([held]))[0].Error);
    }

    [Fact]
    public async Task A_message_that_a_running_binding_delivers_does_not_wait_as_well()
    {
        await StopBindingAsync();
        await (await ChannelAsync("admin")).QueueBindAsync("red.inbox", "blue.news", "other");

        await SendAsync(Blue, "blue.news", "", "once");

        await ExpectAsync(Red, "red.inbox", "once");
        Assert.Empty(await ListHeldAsync());
    }

    [Fact]
    public async Task They_keep_their_queue_from_being_empty_until_it_is_purged()
    {
        await StopBindingAsync();
        await SendAsync(Blue, "blue.news", "", "waiting");

        await FailsAsync("not empty", async () => await (await ChannelAsync("red")).QueueDeleteAsync("red.inbox", false, ifEmpty: true));
        Assert.Equal(1u, await Red.QueuePurgeAsync("red.inbox"));
        await Red.QueueDeleteAsync("red.inbox", false, ifEmpty: true);

        await Eventually.Holds(async () => await ListHeldAsync() is []);
        Assert.Contains("No losses", await RunAsync("losses"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deleting_the_binding_is_a_recorded_loss()
    {
        await StopBindingAsync();
        await SendAsync(Blue, "blue.news", "", "one");
        await SendAsync(Blue, "blue.news", "", "two");

        await (await ChannelAsync("admin")).QueueUnbindAsync("red.inbox", "blue.news", "");

        await UntilDiagnosedAsync("to 'red.inbox' has lost 2 message(s)");
        await Eventually.Holds(async () => await ListHeldAsync() is []);
    }

    [Fact]
    public async Task An_overflow_is_a_recorded_loss_and_not_the_publishers_error()
    {
        await StopBindingAsync();

        await Task.WhenAll(Enumerable.Range(0, MaxHeldMessages + 5).Select(number => SendAsync(Blue, "blue.news", "", $"{number}")));

        await UntilDiagnosedAsync("has lost 5 message(s)");
    }

    /// <summary>The command also fails while the binding is stopped. Its error then has the output.</summary>
    private Task UntilDiagnosedAsync(string text) => Eventually.Holds(async () =>
    {
        var output = "";
        var error = await Record.ExceptionAsync(async () => output = await RunAsync("doctor"));
        return (error?.Message ?? output).Contains(text, StringComparison.Ordinal);
    });

    private async Task<Func<Task>> StopBindingAsync()
    {
        await Blue.ExchangeDeclareAsync("blue.news", "fanout", durable: true);
        await DeclareAsync(Red, "red.inbox");
        await Red.QueueBindAsync("red.inbox", "blue.news", "");
        return await WithdrawAsync(AclOperation.Read, "exchange.blue.news");
    }

    private async Task<List<string>> ListHeldAsync() =>
    [
        .. (await Site.Admin.ListTopicsAsync()).Select(static topic => topic.Name)
            .Where(static name => name.Contains("-held-", StringComparison.Ordinal)),
    ];
}
