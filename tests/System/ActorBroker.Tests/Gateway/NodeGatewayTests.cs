using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Tests.Gateway;

public sealed class NodeGatewayTests(GatewayCluster cluster) : IClassFixture<GatewayCluster>
{
    /// <summary>Gets pairs of nodes that are connected in process, over TLS and in plaintext.</summary>
    public static TheoryData<int, int> Routes => new() { { 1, 1 }, { 1, 2 }, { 3, 2 } };

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Trait("Category", "Slow")]
    public async Task Records_reach_every_leader_whatever_is_advertised(int via)
    {
        var (topic, gateway) = ($"records-{via}", cluster[via].Gateway);
        var caller = await cluster.GrantTopicAsync(topic);
        var value = RandomNumberGenerator.GetHexString(900_000);
        await using var producer = cluster.ProducerOf(via, caller);
        await using var consumer = new KafkaConsumer(
            new() { BootstrapServers = gateway.BootstrapServers, Connect = new GatewayConnector(gateway, caller).ConnectAsync });

        for (var partition = 0; partition < 3; partition++)
        {
            await producer.ProduceAsync(new ProducerRecord(topic, null, value) { Partition = partition });
            consumer.Assign([KeyValuePair.Create(new TopicPartition(topic, partition), 0L)]);
            var record = await consumer.ConsumeAsync().AsTask().WaitAsync(Eventually.Deadline);
            Assert.Equal(value, Encoding.UTF8.GetString(record.Value!.Value.Span));
        }

        Assert.True(gateway.ReachesAllNodes);
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Acls_and_the_audit_log_use_the_address_of_the_caller(int via, int node)
    {
        var topic = $"acls-{via}-{node}";
        var caller = await cluster.GrantTopicAsync(topic);

        var allowed = await DescribeAsync(via, node, caller with { Address = caller.Address.MapToIPv6() }, topic);
        var denied = await DescribeAsync(via, node, caller with { Address = IPAddress.Parse("192.0.2.8") }, topic);
        var namedLikeTheNode = await DescribeAsync(via, node, CallerIdentity.Node with { IsNode = false }, topic);

        Assert.Equal(ErrorCode.None, allowed.Topics[0].ErrorCode);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Topics[0].ErrorCode);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, namedLikeTheNode.Topics[0].ErrorCode);
        await ExpectAuditAsync(node, caller.Principal, "192.0.2.8");
    }

    [Fact]
    public async Task A_denied_permission_check_is_audited()
    {
        var caller = await cluster.GrantTopicAsync("checked");
        bool Allows(CallerIdentity identity) =>
            cluster[1].Gateway.Allows(identity, (sbyte)Client.AclOperation.Write, (sbyte)AclResourceType.Topic, "checked", audit: true);

        Assert.True(Allows(caller));
        Assert.False(Allows(caller with { Address = IPAddress.Loopback }));
        await ExpectAuditAsync(1, caller.Principal, "\"api\":\"HTTP\"");
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Quotas_apply_to_callers_but_not_to_the_node(int via, int node)
    {
        var name = $"quota-{via}-{node}";
        await cluster.Admin.Quotas.AlterAsync([QuotaSubject.User(name)], [new("request_percentage", 0.00001)]);
        var caller = await cluster.GrantTopicAsync(name);

        await Eventually.Holds(async () => (await DescribeAsync(via, node, caller, name)).ThrottleTimeMs > 0);
        Assert.Equal(0, (await DescribeAsync(via, node, caller with { IsNode = true }, name)).ThrottleTimeMs);
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task A_writer_waits_for_a_slow_reader(int via, int node)
    {
        await using var channel = await cluster[via].Gateway.OpenChannelAsync(node, default);
        var (sent, echoed) = (RandomNumberGenerator.GetBytes(1 << 20), new byte[1 << 20]);
        var (writes, writing) = (0, Task.CompletedTask);
        while (writing.IsCompletedSuccessfully)
        {
            Assert.InRange(++writes, 1, via == node ? 2 : 200);
            writing = channel.WriteAsync(sent).AsTask();
        }

        for (; writes > 0; writes--)
        {
            await channel.ReadExactlyAsync(echoed).AsTask().WaitAsync(Eventually.Deadline);
            Assert.Equal(sent, echoed);
        }

        await writing.WaitAsync(Eventually.Deadline);
    }

    [Fact]
    public async Task Closing_an_in_process_connection_releases_a_blocked_writer()
    {
        var channel = await cluster[1].Gateway.OpenChannelAsync(1, default);
        var writing = channel.WriteAsync(new byte[4 << 20]).AsTask();

        await channel.DisposeAsync();

        await Assert.ThrowsAsync<IOException>(() => writing.WaitAsync(Eventually.Deadline));
    }

    [Fact]
    public async Task A_password_is_valid_for_enabled_mechanisms_until_it_changes()
    {
        ValueTask<VerifiedCredential?> VerifyAsync(string user, string password) =>
            cluster[1].Gateway.VerifyPasswordAsync(GatewayCluster.Listener, user, password, IPAddress.Loopback, default);
        await cluster.Admin.Users.SetPasswordAsync("sam", "disabled", ScramMechanism.Sha256);
        await cluster.Admin.Users.SetPasswordAsync("sam", "first");
        await cluster.WhenAllAsync(static node => node.Image!.Credentials.Count == 2);

        Assert.Equal("User:pat", (await VerifyAsync("pat", "plain-secret"))?.Principal);
        Assert.Null(await VerifyAsync("pat", "first"));
        Assert.Null(await VerifyAsync("sam", "disabled"));
        var credential = await VerifyAsync("sam", "first");
        Assert.True(credential!.IsCurrent());

        await cluster.Admin.Users.SetPasswordAsync("sam", "second");
        await Eventually.Holds(() => !credential.IsCurrent());
    }

    [Fact]
    public async Task Password_checks_queue_instead_of_using_every_core()
    {
        var queued = 0;
        async Task GuessAsync()
        {
            for (var i = 0; i < 200 && Volatile.Read(ref queued) == 0; i++)
            {
                var check = cluster[1].Gateway.VerifyPasswordAsync(GatewayCluster.Listener, "nobody", "guess", IPAddress.Loopback, default);
                Interlocked.Add(ref queued, check.IsCompleted ? 0 : 1);
                Assert.Null(await check);
            }
        }

        await Task.WhenAll(Enumerable.Range(0, Environment.ProcessorCount + 1).Select(_ =>
            Task.Factory.StartNew(GuessAsync, default, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap()));

        Assert.NotEqual(0, queued);
    }

    [Fact]
    public async Task An_abandoned_login_is_not_checked()
    {
        var check = cluster[1].Gateway.VerifyPasswordAsync(
            GatewayCluster.Listener, "pat", "plain-secret", IPAddress.Loopback, new CancellationToken(canceled: true));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(check.AsTask);
    }

    [Theory]
    [InlineData(3_600, "User:tom")]
    [InlineData(-3_600, null)]
    public async Task A_token_is_valid_until_it_expires(int secondsLeft, string? principal)
    {
        var expires = DateTimeOffset.UtcNow.ToUnixTimeSeconds() + secondsLeft;
        var claims = Encoding.UTF8.GetBytes($$"""{"sub":"tom","iat":{{expires - 7_200}},"exp":{{expires}}}""");
        var token = $"{Base64Url.EncodeToString("{\"alg\":\"none\"}"u8)}.{Base64Url.EncodeToString(claims)}.";

        var credential = await cluster[1].Gateway.VerifyTokenAsync(GatewayCluster.Listener, token, IPAddress.Loopback, default);

        Assert.Equal(principal, credential?.Principal);
        Assert.Equal(principal is null ? null : expires, credential?.Expires?.ToUnixTimeSeconds());
    }

    private Task ExpectAuditAsync(int node, params string[] parts) => Eventually.Holds(
        () => File.Exists(cluster.AuditFileOf(node)) && File.ReadLines(cluster.AuditFileOf(node)).Any(line => parts.All(line.Contains)));

    private async Task<MetadataResponse> DescribeAsync(int via, int node, CallerIdentity caller, string topic)
    {
        const short version = 8;
        await using var stream = await cluster[via].Gateway.ConnectAsync(caller, node, default);
        using var writer = new ProtocolWriter();
        ProtocolFrames.WriteRequest(writer, new MetadataRequest { Topics = [new() { Name = topic }] }, version, 1, "gateway-tests");
        await stream.WriteAsync(writer.WrittenMemory);
        var prefix = new byte[8];
        await stream.ReadExactlyAsync(prefix).AsTask().WaitAsync(Eventually.Deadline);
        var body = new byte[IPAddress.NetworkToHostOrder(BitConverter.ToInt32(prefix)) - sizeof(int)];
        await stream.ReadExactlyAsync(body);
        var reader = new ProtocolReader(body);
        var response = new MetadataResponse();
        response.Read(ref reader, version);
        return response;
    }
}
