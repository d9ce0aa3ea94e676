using System.Text.Json;
using ActorBroker.Amqp.Tests.Management;
using ActorBroker.Amqp.Tests.Protocol;
using ActorBroker.Client;
using ActorBroker.Records;
using static ActorBroker.Amqp.Tests.Users.LoginNode;

namespace ActorBroker.Amqp.Tests.Users;

public sealed class StartupDefinitionsTests
{
    private const string Shop = $$"""
        {'vhosts':[{'name':'shop'}],
         'users':[{'name':'web','password':'first'},{'name':'worker',{{RabbitUserTests.Sha256}} }],
         'permissions':[{'user':'web','vhost':'shop',{{Everything}} },{'user':'worker','vhost':'shop',{{Everything}} }],
         'queues':[{'name':'orders','vhost':'shop'},{'name':'lost','vhost':'none'}],
         'bindings':[{'source':'amq.fanout','vhost':'shop','destination':'orders','destination_type':'queue'}]}
        """;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Trait("Category", "Slow")]
    public async Task The_first_login_finds_the_definitions_and_a_restart_changes_no_password(int nodes)
    {
        var folder = await WriteAsync();
        await using var cluster = await AmqpCluster.StartAsync(nodes, options => Configure(options).Config("amqp.definitions", folder));
        for (var node = 0; node < nodes; node++)
        {
            Assert.Equal(200, await TryAsync(cluster, "web:first", "shop", static one => one.SendAsync("", "x", null, "amq.fanout"), node));
        }

        using var api = new ManagementUser(cluster, Admin) { VirtualHost = "shop" };
        await api.WaitForReadyAsync("orders", nodes);
        await api.ExpectAsync(204, "PUT users/boss", "{'password':'changed','tags':'administrator'}");
        var before = cluster.Kafka.Nodes[0].Image!.Credentials;

        await cluster.Kafka.Nodes[0].KillAsync();
        await cluster.Kafka.Nodes[0].StartAsync();

        await Eventually.Holds(async () => await TryAsync(cluster, "worker:sécret", "shop") == 200);
        Assert.Equal(before, cluster.Kafka.Nodes[0].Image!.Credentials);
        Assert.Contains(
            cluster.QueuesOf().Context.Health.Read(includesAdvice: true),
            static finding => finding.Text.Contains("skipped queues[1]: vhost none not found", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Users_are_imported_into_a_cluster_with_SASL()
    {
        var folder = await WriteAsync();
        await using var cluster = await AmqpCluster.StartAsync(1, options => options.Config("amqp.definitions", folder)
            .User("admin", "secret").Acl(new(new(AclResourceType.Topic, "unused"), "User:alice", AclOperation.Describe)));

        Assert.Equal((200, 200), (await TryAsync(cluster, "web:first", "shop"), await TryAsync(cluster, "worker:sécret", "shop")));
        Assert.Equal(530, await TryAsync(cluster, "web:first", "/"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Many_users_share_the_writes_of_the_metadata()
    {
        const int Users = 256;
        var path = Path.Combine(Scratch.Create("definitions").FullName, "users.json");
        var names = Enumerable.Range(0, Users).Select(static index => $"u{index}").ToList();
        await File.WriteAllTextAsync(path, JsonSerializer.Serialize(new
        {
            users = names.Select(static name => new { name, password = "secret" }),
            permissions = names.Select(static user => new { user, vhost = "/", configure = $"^{user}$", write = "", read = "" }),
        }));

        var data = Scratch.Create("node").FullName;
        await using var cluster = await AmqpCluster.StartAsync(
            1, options => Configure(options).Config("amqp.definitions", path).DataDirectory = data);

        var last = new AclFilter { Principal = "User:u255", Permission = AclPermission.Allow };
        await Eventually.Holds(async () => (await cluster.Kafka.Admin.Acls.DescribeAsync(last)).Count > 0);
        Assert.Equal((200, 403), (await DeclareAsync("u255", "u255"), await DeclareAsync("u0", "u1")));
        var journal = Directory.GetFiles(data, "*.log", SearchOption.AllDirectories)
            .Single(static file => file.Contains("__cluster_metadata", StringComparison.Ordinal));
        var batches = 0;
        foreach (var _ in new BatchEntries(await File.ReadAllBytesAsync(journal)))
        {
            batches++;
        }

        // Each user has a marker, a password and permissions.
        Assert.InRange(batches, 3, 3 * Users / 2);

        Task<int> DeclareAsync(string user, string queue) =>
            TryAsync(cluster, $"{user}:secret", "/", channel => channel.QueueDeclareAsync(queue, true, false, false));
    }

    private static async Task<string> WriteAsync()
    {
        var folder = Scratch.Create("definitions").FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "shop.json"), Shop.Replace('\'', '"'));
        return folder;
    }
}
