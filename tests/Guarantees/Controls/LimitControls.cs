using System.Net;
using System.Net.Sockets;
using ActorBroker.Guarantees.Ports;
using static ActorBroker.Guarantees.Controls.Attempt;

namespace ActorBroker.Guarantees.Controls;

/// <summary>Each control exceeds a quota or a limit, and shows that the port still serves a client within it.</summary>
internal static class LimitControls
{
    private const int MessageBytes = 20_000;

    /// <summary>Leaves room for the Kafka connections that a service opens for its client, which count for its address.</summary>
    private const int MaxConnections = 6;

    public static async Task LimitWritesAsync(Tenant tenant)
    {
        var client = await tenant.EnterAsync();
        await client.UseAsync(MessageBytes);
        await tenant.SetQuotaAsync("producer_byte_rate", 1000);
        await UntilHeldBackAsync(() => client.UseAsync(MessageBytes));
        await tenant.EnterAsync(tenant.Neighbor);
    }

    public static Task LimitReadsAsync(Tenant tenant) =>
        AccessControls.StopReaderAsync(tenant, MessageBytes, () => tenant.SetQuotaAsync("consumer_byte_rate", 1000));

    public static async Task LimitRequestTimeAsync(Tenant tenant)
    {
        var client = await tenant.EnterAsync();
        await tenant.SetQuotaAsync("request_percentage", 0.00001);
        await UntilHeldBackAsync(async () =>
        {
            // Each request waits for at most one window.
            for (var request = 0; request < 5; request++)
            {
                await client.UseAsync();
            }
        });
        await tenant.EnterAsync(tenant.Neighbor);
    }

    public static async Task LimitMutationsAsync(Tenant tenant)
    {
        var client = await tenant.OpenAsync();
        await client.CreateAsync();
        await client.CreateAsync();
        await tenant.SetQuotaAsync("controller_mutation_rate", 0.01);
        await UntilHeldBackAsync(client.CreateAsync);
        await (await tenant.OpenAsync(tenant.Neighbor)).CreateAsync();
    }

    public static async Task LimitConnectionRateAsync(Tenant tenant)
    {
        await tenant.EnterAsync();
        await SetAsync(1);
        await UntilFailsAsync(() => Task.WhenAll(Enumerable.Range(0, 4).Select(_ => tenant.EnterAsync())));
        await SetAsync(null);
        await UntilWorksAsync(() => tenant.EnterAsync());

        Task SetAsync(double? rate) =>
            tenant.Node.Admin.Quotas.AlterAsync([QuotaSubject.Ip($"{tenant.Address}")], [new("connection_creation_rate", rate)]);
    }

    public static async Task LimitAddressesAsync(SecuredNode node)
    {
        var limits = string.Join(',', node.Tenants.Select(tenant => $"{tenant.Address}:{MaxConnections}"));
        await node.SetAsync(ConfigResource.Broker(1), ("max.connections.per.ip.overrides", limits));
        await node.EachAsync(async tenant =>
        {
            var client = await tenant.EnterAsync();
            for (var count = 1; count < MaxConnections; count++)
            {
                var idle = new TcpClient(new IPEndPoint(tenant.Address, 0));
                client.Resources.Push(idle);
                await idle.ConnectAsync(IPAddress.Loopback, node.RouteTo(tenant.Port, tenant.Address, null).Port);
            }

            await UntilFailsAsync(() => tenant.EnterAsync());
            await ReleaseAsync(tenant, client);
        });
    }

    public static async Task LimitConnectionsAsync(Tenant tenant)
    {
        await tenant.SetQuotaAsync("max_connections", 1);
        var client = await tenant.EnterAsync();
        await FailsAsync(tenant.EnterAsync());
        await ReleaseAsync(tenant, client);
        await tenant.EnterAsync(tenant.Neighbor);
    }

    public static async Task LimitCreationsAsync(Tenant tenant, string key)
    {
        await tenant.SetQuotaAsync(key, 1);
        var client = await tenant.OpenAsync();
        await client.CreateAsync();
        await FailsAsync(client.CreateAsync(), key);
        await (await tenant.OpenAsync(tenant.Neighbor)).CreateAsync();
    }

    public static async Task LimitMemoryAsync(Tenant tenant)
    {
        await WriteAsync(tenant.Login);
        await tenant.SetQuotaAsync("max_memory_bytes", 1000);
        await UntilHeldBackAsync(() => WriteAsync(tenant.Login));
        await WriteAsync(tenant.Neighbor);

        async Task WriteAsync(Login login) => await (await tenant.OpenAsync(login)).UseAsync(MessageBytes);
    }

    public static async Task LimitStoredBytesAsync(Tenant tenant)
    {
        var topic = tenant.Port.Kind.TopicOf(tenant.Name);
        await tenant.Node.SetAsync(ConfigResource.Topic(topic), ("actorbroker.creator", tenant.Name));
        await tenant.SetQuotaAsync("max_stored_bytes", 2 * MessageBytes);
        var client = await tenant.EnterAsync();
        await client.UseAsync(MessageBytes);
        await UntilHeldBackAsync(() => client.UseAsync(MessageBytes));
        await tenant.SetQuotaAsync("max_stored_bytes", null);
        await UntilWorksAsync(() => tenant.EnterAsync());
    }

    /// <summary>Expects that an admitted client keeps working, and that closing connections makes room.</summary>
    private static async Task ReleaseAsync(Tenant tenant, PortClient client)
    {
        await client.UseAsync();
        tenant.Disconnect();
        await UntilWorksAsync(() => tenant.EnterAsync());
    }
}
