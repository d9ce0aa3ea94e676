using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Requests;

/// <summary>A node with every 64-bit duration at its maximum, which operators use for "never".</summary>
public sealed class LongestDurationTests : IAsyncLifetime
{
    private static readonly string[] Durations =
    [
        "connections.max.reauth.ms", "connections.max.idle.ms", "delegation.token.max.lifetime.ms", "delegation.token.expiry.time.ms",
        "delegation.token.expiry.check.interval.ms", "offsets.retention.minutes", "offsets.retention.check.interval.ms",
        "log.retention.check.interval.ms", "replica.high.watermark.checkpoint.interval.ms", "replica.lag.time.max.ms",
        "leader.imbalance.check.interval.seconds", "cluster.flapping.window",
    ];

    private readonly RunningNode node = new()
    {
        Listener = "SASL_PLAINTEXT",
        Settings =
        [
            "sasl.enabled.mechanisms=PLAIN", "sasl.plain.users=ann:secret", "delegation.token.secret.key=a-key-for-this-test-only",
            .. Durations.Select(static name => $"{name}={long.MaxValue}"),
        ],
    };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task The_node_serves_records_and_issues_tokens_that_last()
    {
        using var client = await WireClient.Connect(node.Address);
        await client.Call<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1);
        await client.Call<SaslAuthenticateResponse>(new SaslAuthenticateRequest { AuthBytes = "\0ann\0secret"u8.ToArray() }, 1);
        await client.CreateTopic("events");
        await client.Produce("events", WireClient.Batch("one"));
        Assert.Single(WireClient.Values(await client.Fetch("events", 0)));

        var token = await client.Call<CreateDelegationTokenResponse>(new CreateDelegationTokenRequest { MaxLifetimeMs = long.MaxValue }, 3);
        var renewed = await client.Call<RenewDelegationTokenResponse>(
            new RenewDelegationTokenRequest { Hmac = token.Hmac, RenewPeriodMs = long.MaxValue }, 2);

        Assert.True(DateTimeOffset.FromUnixTimeMilliseconds(token.ExpiryTimestampMs) > DateTimeOffset.UtcNow.AddYears(99));
        Assert.Equal((ErrorCode.None, token.MaxTimestampMs), (renewed.ErrorCode, renewed.ExpiryTimestampMs));
    }
}
