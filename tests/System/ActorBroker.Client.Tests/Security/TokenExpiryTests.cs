using ActorBroker.Harness;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client.Tests;

public sealed class TokenExpiryTests
{
    [Fact]
    public async Task An_expiry_beyond_the_calendar_becomes_its_last_day()
    {
        using var broker = new ScriptedBroker(static _ => new RenewDelegationTokenResponse { ExpiryTimestampMs = long.MaxValue });
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = broker.Address });

        Assert.Equal(DateTime.MaxValue.Date, (await admin.Tokens.RenewAsync(new byte[1])).Date);
    }
}
