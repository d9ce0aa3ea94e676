using System.Net;
using System.Text;
using ActorBroker.Amqp.Tests.Management;
using ActorBroker.Amqp.Tests.Protocol;
using ActorBroker.Client;
using static ActorBroker.Amqp.Tests.Users.LoginNode;

namespace ActorBroker.Amqp.Tests.Users;

public sealed class ConfinementTests
{
    private const string Users = $$"""
        {'users':[{'name':'ops','password':'pw','tags':'administrator'}], 'permissions':[{'user':'ops','vhost':'/',{{Everything}} }]}
        """;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_imported_user_reaches_Kafka_and_the_console_only_with_the_option(bool allowsKafka)
    {
        await using var cluster = await StartAsync(allowsKafka);

        Assert.Equal(200, await TryAsync(cluster, "ops:pw", "/"));
        Assert.Equal(allowsKafka, await UsesKafkaAsync(cluster, "ops", "pw"));
        Assert.Equal(allowsKafka ? HttpStatusCode.OK : HttpStatusCode.Unauthorized, await GetAsync(cluster, "ops:pw"));
    }

    [Fact]
    public async Task A_confined_administrator_cannot_reach_Kafka_through_another_user()
    {
        await using var cluster = await StartAsync(allowsKafka: false);
        using var root = new ManagementUser(cluster, "admin:secret");
        using var ops = new ManagementUser(cluster, "ops:pw");
        await root.ExpectAsync(201, "PUT users/free", "{'password':'own','tags':''}");

        await ops.ExpectAsync(201, "PUT users/second", "{'password':'pw','tags':'administrator'}");
        await ops.ExpectAsync(400, "PUT users/free", "{'password':'stolen','tags':''}");
        await ops.ExpectAsync(400, "PUT permissions/%2F/admin", $"{{{Everything}}}");

        Assert.Equal((false, true), (await UsesKafkaAsync(cluster, "second", "pw"), await UsesKafkaAsync(cluster, "free", "own")));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_user_from_an_earlier_release_keeps_Kafka_after_a_restart_and_is_reported()
    {
        await using var cluster = await StartAsync(allowsKafka: false);
        await TryAsync(cluster, "ops:pw", "/");
        await cluster.Kafka.Admin.Acls.DeleteAsync([new() { Principal = "User:ops", Permission = AclPermission.Deny }]);

        await cluster.Kafka.Nodes[0].KillAsync();
        await cluster.Kafka.Nodes[0].StartAsync();

        await Eventually.Holds(async () => await TryAsync(cluster, "ops:pw", "/") == 200);
        Assert.True(await UsesKafkaAsync(cluster, "ops", "pw"));
        Assert.Contains(
            cluster.QueuesOf().Context.Health.Read(includesAdvice: true),
            static finding => finding.Text.Contains("not confined to RabbitMQ's protocols: ops.", StringComparison.Ordinal));
    }

    [Fact]
    public async Task One_setting_closes_queues_devices_and_users_to_anonymous_clients()
    {
        await using var cluster = await AmqpCluster.StartAsync(
            1, static options => Configure(options).Config("authorizer.restrict-anonymous", "true"));
        var anonymous = cluster.Kafka.Admin;
        Assert.Equal(200, await TryAsync(cluster, Admin, "/", static channel => channel.QueueDeclareAsync("jobs", true, false, false)));

        var topics = await anonymous.DescribeTopicsAsync(
            ["queue.jobs", "mqtt", "__share_group_state", "__losses", "_confluent-ksql-actorbroker__command_topic"]);

        Assert.All(topics, static one => Assert.Equal("TopicAuthorizationFailed", $"{one.Error}"));
        Assert.Equal("UnknownTopicOrPartition", $"{(await anonymous.DescribeTopicsAsync(["other"]))[0].Error}");
        var group = await anonymous.DescribeConfigsAsync([new(ConfigResourceType.Group, "queue.jobs")]);
        Assert.Equal("GroupAuthorizationFailed", $"{group[0].Error}");
        await Assert.ThrowsAnyAsync<KafkaException>(() => anonymous.Users.SetPasswordAsync("boss", "stolen"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Wrong_passwords_on_Kafkas_port_count_on_every_port_until_the_password_changes()
    {
        await using var cluster = await StartAsync(allowsKafka: true);
        await TryAsync(cluster, "ops:pw", "/");

        for (var attempt = 0; attempt < 3; attempt++)
        {
            Assert.False(await UsesKafkaAsync(cluster, "ops", $"guess{attempt}"));
        }

        Assert.Equal(HttpStatusCode.TooManyRequests, await GetAsync(cluster, "ops:pw"));
        Assert.False(await UsesKafkaAsync(cluster, "ops", "pw", TimeSpan.FromSeconds(2)));
        await cluster.Kafka.Admin.Users.SetPasswordAsync("ops", "next");
        Assert.True(await UsesKafkaAsync(cluster, "ops", "next"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_SCRAM_client_with_the_previous_password_does_not_lock_out_its_address()
    {
        await using var cluster = await StartAsync(allowsKafka: true);
        await TryAsync(cluster, "ops:pw", "/");
        Assert.True(await UsesKafkaAsync(cluster, "ops", "pw"));
        await cluster.Kafka.Admin.Users.SetPasswordAsync("ops", "next");
        await Eventually.Holds(() => UsesKafkaAsync(cluster, "ops", "next"));

        for (var attempt = 0; attempt < 6; attempt++)
        {
            Assert.False(await UsesKafkaAsync(cluster, "ops", "pw", TimeSpan.FromSeconds(5)));
        }

        Assert.Equal(HttpStatusCode.OK, await GetAsync(cluster, "ops:next"));
        Assert.True(await UsesKafkaAsync(cluster, "ops", "next"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_restart_applies_changed_passwords_of_a_large_file()
    {
        var path = Path.Combine(Scratch.Create("definitions").FullName, "users.json");
        await WriteAsync("first");
        await using var cluster = await AmqpCluster.StartAsync(1, options => Configure(options).Config("amqp.definitions", path));
        using var api = new ManagementUser(cluster, Admin);
        await api.ExpectAsync(204, "PUT users/u2", "{'password':'drifted','tags':''}");
        await WriteAsync("second");

        await cluster.Kafka.Nodes[0].KillAsync();
        await cluster.Kafka.Nodes[0].StartAsync();

        // 530 is a successful login without permissions. Until the file is imported, logins wait, and may time out.
        await Eventually.Holds(async () => await TryAsync(cluster, "u1:second", "/") == 530);
        Assert.Equal((530, 530), (await TryAsync(cluster, "u2:same", "/"), await TryAsync(cluster, "u3:same", "/")));
        Assert.Equal((401, 401), (await TryAsync(cluster, "u1:first", "/"), await TryAsync(cluster, "u2:drifted", "/")));

        Task WriteAsync(string password) => File.WriteAllTextAsync(path, System.Text.Json.JsonSerializer.Serialize(
            new { users = Enumerable.Range(0, 256).Select(i => new { name = $"u{i}", password = i == 1 ? password : "same" }) }));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_login_that_waits_too_long_for_the_definitions_is_not_told_of_a_shutdown()
    {
        await using var cluster = await StartAsync(allowsKafka: false);
        Assert.Equal(200, await TryAsync(cluster, "ops:pw", "/"));
        await cluster.Kafka.Nodes[0].KillAsync();
        cluster.Kafka.Faults.Answer(ActorBroker.Protocol.ApiKey.Fetch, ActorBroker.Protocol.ErrorCode.NotLeaderOrFollower, int.MaxValue);
        await cluster.Kafka.Nodes[0].StartAsync();

        var error = await Assert.ThrowsAnyAsync<Exception>(() => cluster.CreateFactory(0, "ops", "pw").CreateConnectionAsync());
        Assert.Contains("the login has timed out", $"{error}");

        cluster.Kafka.Faults.Clear();
        await Eventually.Holds(async () => await TryAsync(cluster, "ops:pw", "/") == 200);
    }

    private static async Task<AmqpCluster> StartAsync(bool allowsKafka)
    {
        var path = Path.Combine(Scratch.Create("definitions").FullName, "users.json");
        await File.WriteAllTextAsync(path, Users.Replace('\'', '"'));
        return await AmqpCluster.StartAsync(1, options => options.Config("amqp.definitions", path).Config("http.max-failed-logins", "3")
            .Config("amqp.import-for-kafka", allowsKafka ? "true" : "false").User("admin", "secret")
            .Acl(new(new(AclResourceType.Topic, "unused"), "User:alice", AclOperation.Describe)).Http = true);
    }

    private static async Task<bool> UsesKafkaAsync(AmqpCluster cluster, string user, string password, TimeSpan? limit = null)
    {
        await using var admin = new KafkaAdmin(new ClientOptions
        {
            BootstrapServers = cluster.Kafka.BootstrapServers,
            Security = new() { Sasl = new() { Mechanism = "SCRAM-SHA-512", UserName = user, Password = password } },
        });
        using var timeout = new CancellationTokenSource(limit ?? Eventually.Deadline);
        try
        {
            await admin.DescribeClusterAsync(timeout.Token);
            return true;
        }
        catch (Exception error) when (error is KafkaAuthenticationException || (limit is not null && timeout.IsCancellationRequested))
        {
            return false;
        }
    }

    private static async Task<HttpStatusCode> GetAsync(AmqpCluster cluster, string login)
    {
        using var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        using var response = await http.GetAsync(new Uri(cluster.Kafka.Nodes[0].HttpAddress, "api/v1/topics"));
        return response.StatusCode;
    }
}
