using RabbitMQ.Client;

namespace ActorBroker.Guarantees.Tests.Teams;

/// <summary>An application changes its credentials by moving to a new user, after which the old user is deleted.</summary>
[Trait("Category", "Slow")]
public sealed class ReplacedUserTests : TeamTest
{
    [Fact]
    public async Task Routing_continues_as_the_user_that_has_declared_it_again()
    {
        await DeclareRoutingAsync(Red);

        foreach (var (earlier, later) in new[] { ("red", "red2"), ("red2", "red3") })
        {
            var channel = await AddUserAsync(later);
            await DeclareRoutingAsync(channel);
            await DeleteAsync(earlier);

            await SendAsync(channel, "red.front", "", later, delayMs: 1);
            await ExpectAsync(channel, "red.expired", later);
        }

        await DeleteAsync("red3");
        await UntilReportedAsync("has stopped: User:red3 has been deleted");
    }

    [Fact]
    public async Task Another_users_declaration_does_not_outlast_a_withdrawn_permission()
    {
        await Blue.ExchangeDeclareAsync("blue.news", "fanout");
        await DeclareAsync(Red, "red.inbox");
        await Red.QueueBindAsync("red.inbox", "blue.news", "");
        await (await ChannelAsync("admin")).QueueBindAsync("red.inbox", "blue.news", "");

        await WithdrawAsync(AclOperation.Read, "exchange.blue.news");
        await SendAsync(Blue, "blue.news", "", "private");

        await ExpectAsync(Red, "red.inbox");
    }

    /// <summary>Chains an alternate exchange, a binding to a delayed exchange, a binding to a queue, and dead-lettering.</summary>
    private static async Task DeclareRoutingAsync(IChannel channel)
    {
        await channel.ExchangeDeclareAsync("red.front", "direct", true, false, Table(("alternate-exchange", "red.rest")));
        await channel.ExchangeDeclareAsync("red.rest", "fanout");
        await channel.ExchangeDeclareAsync("red.later", "x-delayed-message", true, false, Table(("x-delayed-type", "fanout")));
        await DeclareAsync(channel, "red.expired");
        await DeclareAsync(
            channel, "red.jobs", ("x-message-ttl", 1), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "red.expired"));
        await channel.ExchangeBindAsync("red.later", "red.rest", "");
        await channel.QueueBindAsync("red.jobs", "red.later", "");
    }

    private async Task<IChannel> AddUserAsync(string user)
    {
        await ApplyAsync(Guide.Replace("name: red,", $"name: {user},").Replace("User:red", $"User:{user}"));
        return await ChannelAsync(user);
    }

    private Task DeleteAsync(string user) => Site.Admin.Users.RemovePasswordAsync(user, Model.Security.ScramMechanism.Sha512);
}
