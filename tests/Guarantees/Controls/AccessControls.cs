using System.Net.Security;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ActorBroker.Guarantees.Ports;
using ActorBroker.Model.Security;
using static ActorBroker.Guarantees.Controls.Attempt;

namespace ActorBroker.Guarantees.Controls;

/// <summary>Each control shows that access works, ends it, and shows that the port still serves a valid client.</summary>
internal static class AccessControls
{
    public const int MaxFailedLogins = 3;

    public static async Task RevokeAsync(Tenant tenant)
    {
        var client = await tenant.EnterAsync();
        await tenant.RevokeAsync();
        await FailsAsync(tenant.EnterAsync());
        await UntilFailsAsync(() => client.UseAsync());
        await tenant.GrantAsync();
        await UntilWorksAsync(() => tenant.EnterAsync());
    }

    public static Task RevokeFromReaderAsync(Tenant tenant) => StopReaderAsync(tenant, 8, tenant.RevokeAsync);

    /// <summary>Expects that an action holds back a reader's messages, while another user keeps writing them.</summary>
    public static async Task StopReaderAsync(Tenant tenant, int bytes, Func<Task> action)
    {
        var reader = await tenant.OpenAsync();
        var writer = await tenant.EnterAsync(tenant.Neighbor);
        await reader.ReadAsync();
        await writer.UseAsync(bytes);
        await reader.ReadAsync();
        await action();
        await UntilHeldBackAsync(async () =>
        {
            await writer.UseAsync(bytes);
            await reader.ReadAsync();
        });
        await writer.UseAsync();
    }

    public static Task DeleteUserAsync(Tenant tenant) => WithdrawAsync(
        tenant, tenant.Login, () => tenant.Node.Admin.Users.RemovePasswordAsync(tenant.Name, ScramMechanism.Sha512), tenant.Neighbor);

    public static Task RotatePasswordAsync(Tenant tenant) => WithdrawAsync(
        tenant, tenant.Login, () => tenant.Node.Admin.Users.SetPasswordAsync(tenant.Name, "next"), tenant.Login with { Secret = "next" });

    public static Task RotateKeyAsync(Tenant tenant) => WithdrawAsync(
        tenant,
        new(tenant.Name, tenant.Key, IsKey: true),
        () => Task.FromResult(tenant.Node.SetKey(tenant.Name, $"next-{tenant.Name}")),
        new(tenant.Name, $"next-{tenant.Name}", IsKey: true));

    public static async Task ExpireTokenAsync(Tenant tenant)
    {
        var lasting = tenant.Login with { Expires = DateTimeOffset.UtcNow.AddHours(1) };
        await tenant.EnterAsync(lasting);
        var brief = lasting;
        PortClient client = null!;
        await UntilWorksAsync(async () =>
        {
            // On a busy machine, a token can expire before its first use.
            brief = lasting with { Expires = DateTimeOffset.UtcNow.AddSeconds(3) };
            client = await tenant.EnterAsync(brief);
        });
        await Eventually.Holds(() => DateTimeOffset.UtcNow > brief.Expires);
        await UntilFailsAsync(() => client.UseAsync());
        await FailsAsync(tenant.EnterAsync(brief));
        await tenant.EnterAsync(lasting);
    }

    public static async Task RotateAuthorityAsync(SecuredNode node)
    {
        // The first round rejects clients without a certificate, and the second those of the first authority.
        for (var round = 0; round < 2; round++)
        {
            using var authority = new TestCertificates();
            await node.SetAsync(
                ConfigResource.Broker(1),
                ("listener.name.sasl_ssl.ssl.truststore.location", authority.RootFile),
                ("listener.name.sasl_ssl.ssl.client.auth", "required"));
            var certificate = SslStreamCertificateContext.Create(authority.Issue("CN=device", isClient: true), null, offline: true);
            await node.EachAsync(async tenant =>
            {
                await FailsAsync(tenant.EnterAsync());
                tenant.Certificate = certificate;
                await tenant.EnterAsync();
            });
        }
    }

    public static async Task FailLoginsAsync(Tenant tenant)
    {
        for (var attempt = 0; attempt <= MaxFailedLogins; attempt++)
        {
            await FailsAsync(tenant.EnterAsync(tenant.Login with { User = "stale", Secret = $"outdated{attempt}" }));
        }

        await tenant.EnterAsync();
    }

    public static async Task UseBalancerAsync(Tenant tenant)
    {
        tenant.IsBehindBalancer = true;
        await tenant.RevokeAsync();
        await tenant.GrantAsync($"{SecuredNode.Balancer}");
        await FailsAsync(tenant.EnterAsync());
        await tenant.GrantAsync($"{tenant.Address}");
        await UntilWorksAsync(() => tenant.EnterAsync());
    }

    public static async Task AuditDenialAsync(Tenant tenant)
    {
        var client = await tenant.EnterAsync();
        await tenant.RevokeAsync();
        await UntilFailsAsync(() => client.UseAsync());
        await FindEntryAsync(tenant, client, "refusal");
    }

    public static async Task NarrowKeyAsync(Tenant tenant)
    {
        var login = new Login(tenant.Name, tenant.Key, IsKey: true);
        var client = await tenant.EnterAsync(login);
        tenant.Node.SetKey(tenant.Name, tenant.Key, "Listen");
        await UntilFailsAsync(() => client.UseAsync());
        await FailsAsync(tenant.EnterAsync(login));
        await UntilWorksAsync(() => Task.Run(() => tenant.Node.AuditEntries.First(
            one => $"{one["principal"]}: {one["reason"]}" == $"User:{tenant.Name}: the shared access key has only the rights Listen")));
    }

    public static async Task AuditChangeAsync(Tenant tenant)
    {
        var client = await tenant.OpenAsync();
        await client.CreateAsync();
        await FindEntryAsync(tenant, client, "change");
    }

    /// <summary>Waits for the tenant's first audit entry of a kind, and checks how it names the client.</summary>
    public static async Task<JsonNode> FindEntryAsync(Tenant tenant, PortClient client, string kind)
    {
        JsonNode entry = null!;
        await UntilWorksAsync(() => Task.Run(() =>
            entry = tenant.Node.AuditEntries.First(one => $"{one["event"]} {one["principal"]}" == $"{kind} User:{tenant.Name}")));
        var listener = tenant.Port.Setting == "listeners" ? "SASL_(SSL|PLAINTEXT)" : tenant.Port.Setting;
        var expected = $"^({client.Api}) {listener} {tenant.Address} {client.ClientId ?? ".+"}$";
        return Regex.IsMatch($"{entry["api"]} {entry["listener"]} {entry["host"]} {entry["clientId"]}", expected)
            ? entry
            : throw new InvalidOperationException($"Expected {expected}, found {entry.ToJsonString()}");
    }

    private static async Task WithdrawAsync(Tenant tenant, Login old, Func<Task> withdraw, Login next)
    {
        var client = await tenant.EnterAsync(old);
        await withdraw();
        await UntilFailsAsync(() => client.UseAsync());
        await FailsAsync(tenant.EnterAsync(old));
        await tenant.EnterAsync(next);
    }
}
