using System.Net;
using System.Net.Security;
using ActorBroker.Guarantees.Ports;

namespace ActorBroker.Guarantees.Controls;

/// <summary>The user of one port, with its own address, credentials, ACLs and topic or queue.</summary>
internal sealed class Tenant(SecuredNode node, Port port, int number)
{
    public const string Password = "first-password";

    private readonly List<(PortClient Client, Relay Relay)> open = [];

    public SecuredNode Node => node;

    public Port Port => port;

    public string Name { get; } = $"team{number}";

    public IPAddress Address { get; } = new([127, 0, 1, (byte)number]);

    public string Key => KeyOf(Name);

    public Login Login => LoginOf(Name);

    /// <summary>Gets the credentials of another user, to which no control applies.</summary>
    public Login Neighbor => LoginOf("admin");

    public SslStreamCertificateContext? Certificate { get; set; }

    public bool IsBehindBalancer { get; set; }

    public string? Failure { get; set; }

    /// <summary>Returns a user's first key. Event Grid knows a key only by its value, so each is different.</summary>
    public static string KeyOf(string user) => $"first-key-of-{user}";

    public async Task CreateAsync()
    {
        await node.Admin.Users.SetPasswordAsync(Name, Password);
        await GrantAsync();
        if (port.Kind is EventGridClient)
        {
            var api = Port.All.First(other => other.IsTls == port.IsTls && other.Kind is ManagementClient);
            var management = await OpenAsync(api, new("admin", Password, IsKey: false), node.RouteTo(api, IPAddress.Loopback, null));
            await Attempt.RunAsync(token => ((ManagementClient)management).CreateEventGridAsync(Name, token));
            return;
        }

        if (!port.Kind.Has(Abilities.UsesQueue))
        {
            (await node.Admin.CreateTopicsAsync([new NewTopic(Name, 1, 1)]))[0].ThrowIfFailed();
            return;
        }

        var creator = Port.All.First(other => other.IsTls == port.IsTls && other.Kind.Has(Abilities.CreatesQueues)
            && other.Kind.Has(Abilities.Passwords) != Login.IsKey);
        var client = await OpenAsync(creator, Neighbor, node.RouteTo(creator, IPAddress.Loopback, null));
        await Attempt.RunAsync(token => client.CreateAsync(Name, token));
    }

    public async Task GrantAsync(string host = "*")
    {
        AclResource[] resources =
            [new(AclResourceType.Topic, "*"), new(AclResourceType.Group, "*"), new(AclResourceType.Topic, $"connector:{Name}")];
        foreach (var result in await node.Admin.Acls.CreateAsync(
            [.. resources.Select(resource => new AclBinding(resource, $"User:{Name}", AclOperation.All, host))]))
        {
            result.ThrowIfFailed();
        }
    }

    public Task RevokeAsync() => node.Admin.Acls.DeleteAsync([new AclFilter { Principal = $"User:{Name}" }]);

    public Task SetQuotaAsync(string key, double? value) => node.Admin.Quotas.AlterAsync([QuotaSubject.User(Name)], [new(key, value)]);

    /// <summary>Opens a client. Some protocols authenticate only at its first use.</summary>
    public Task<PortClient> OpenAsync(Login? login = null)
    {
        var route = node.RouteTo(port, Address, Certificate);
        var proxied = route with { From = SecuredNode.Balancer, ProxyHeader = $"PROXY TCP4 {Address} 127.0.0.1 1024 {route.Port}\r\n" };
        return OpenAsync(port, login ?? Login, IsBehindBalancer ? proxied : route);
    }

    /// <summary>Opens a client and uses it once.</summary>
    public async Task<PortClient> EnterAsync(Login? login = null)
    {
        var client = await OpenAsync(login);
        await client.UseAsync();
        return client;
    }

    public void Disconnect()
    {
        foreach (var (client, relay) in open)
        {
            relay.Dispose();
            _ = client.CloseAsync();
            client.Resources.ToList().ForEach(resource => resource.Dispose());
        }

        open.Clear();
    }

    private Login LoginOf(string user) =>
        port.Kind.Has(Abilities.Passwords) ? new(user, Password, IsKey: false) : new(user, KeyOf(user), IsKey: true);

    private async Task<PortClient> OpenAsync(Port through, Login login, Route route)
    {
        var client = through.CreateClient();
        var relay = new Relay(route);
        open.Add((client, relay));
        client.Target = Name;
        await Attempt.RunAsync(token => client.OpenAsync(relay.Port, login, token));
        return client;
    }
}
