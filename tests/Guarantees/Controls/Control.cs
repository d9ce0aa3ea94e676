using ActorBroker.Guarantees.Ports;
using static ActorBroker.Guarantees.Controls.AccessControls;
using static ActorBroker.Guarantees.Controls.LimitControls;

namespace ActorBroker.Guarantees.Controls;

/// <summary>A way to end or limit access. The tests are the product of the controls and <see cref="Port.All"/>.</summary>
/// <param name="Outcome">What the manual promises.</param>
/// <param name="Exemption">Returns why the control does not apply to a port, or null.</param>
internal sealed record Control(string Name, string Outcome, Func<SecuredNode, Task> Run, Func<Port, string?> Exemption)
{
    private const string Ends = "New connections are rejected, and open ones end.";
    private const string EndsWithSession = $"{Ends} On Kafka's port, they end with `sasl.session-max`.";

    public static IReadOnlyList<Control> All { get; } =
    [
        new("revoked ACL", "Open and new connections are denied.", Each(RevokeAsync), Always),
        new("revoked ACL of a reader", "Deliveries end.", Each(RevokeFromReaderAsync), IfReads),
        new("deleted user", Ends, Each(DeleteUserAsync), IfPasswords),
        new("rotated password", EndsWithSession, Each(RotatePasswordAsync), IfPasswords)
        {
            Settings = [("connections.max.reauth.ms", "2000")],
        },
        new("rotated key", Ends, Each(RotateKeyAsync), IfKeys),
        new("narrowed key", "Open and new connections lose the right, and denials are audited.", Each(NarrowKeyAsync), IfKeys),
        new("rotated CA", "New connections need the new CA.", RotateAuthorityAsync, port => port.IsTls ? null : "It has no certificates."),
        new("expired token", Ends, Each(ExpireTokenAsync), Always),
        new("failed logins", "Another user at the same address is not locked out.", Each(FailLoginsAsync), Always)
        {
            Settings = [("http.max-failed-logins", $"{MaxFailedLogins}")],
        },
        new("PROXY protocol", "ACLs see the client's address, not the balancer's.", Each(UseBalancerAsync), Always),
        new("audited denial", "The entry has the protocol, listener, address and client.", Each(AuditDenialAsync), Always),
        new("audited creation", "The entry has the protocol, listener, address and client.", Each(AuditChangeAsync), IfCreates),
        new("producer_byte_rate", "Writes wait or fail.", Each(LimitWritesAsync), IfMessages),
        new("consumer_byte_rate", "Deliveries wait.", Each(LimitReadsAsync), IfReads),
        new("request_percentage", "Requests wait.", Each(LimitRequestTimeAsync), port =>
            port.Kind is KafkaPortClient or RestClient or SqlClient ? null : "It measures only the user's own Kafka requests."),
        new("controller_mutation_rate", "New topics and durable queues wait or fail.", Each(LimitMutationsAsync), IfCreates),
        new("connection_creation_rate", "Further connections are closed.", Each(LimitConnectionRateAsync), Always)
        {
            Settings = [("quotas.window-num", "2")],
        },
        new("max.connections.per.ip", "Further connections are closed.", LimitAddressesAsync, Always),
        new("max_connections", "Further logins are rejected.", Each(LimitConnectionsAsync), Always),
        new("max_queues", "The error names the limit.", Each(tenant => LimitCreationsAsync(tenant, "max_queues")), port =>
            Unless(port, Abilities.CreatesQueues, "It creates no queues.")),
        new("max_partitions", "The error names the limit.", Each(tenant => LimitCreationsAsync(tenant, "max_partitions")), IfCreates),
        new("max_memory_bytes", "Logins or writes wait or fail.", Each(LimitMemoryAsync), IfMessages),
        new("max_stored_bytes", "Writes wait or fail.", Each(LimitStoredBytesAsync), IfMessages),
    ];

    public (string Name, string Value)[] Settings { get; init; } = [];

    public IEnumerable<Port> Ports => Port.All.Where(port => Exemption(port) is null);

    /// <summary>Runs the control on a plain and an encrypted node, and returns each port's failure, or null, by its name.</summary>
    public async Task<Dictionary<string, string?>> RunAsync()
    {
        var tenants = await Task.WhenAll(Ports.GroupBy(port => port.IsTls).Select(async ports =>
        {
            await using var node = new SecuredNode();
            await node.StartAsync([.. ports], Settings);
            await Run(node);
            var warnings = string.Join('\n', node.Log.Warnings);
            return node.Tenants.ConvertAll(tenant => (tenant.Port.Name, tenant.Failure is { } error ? $"{error}\n{warnings}" : null));
        }));
        return tenants.SelectMany(results => results).ToDictionary();
    }

    private static Func<SecuredNode, Task> Each(Func<Tenant, Task> step) => node => node.EachAsync(step);

    private static string? Unless(Port port, Abilities any, string reason) => port.Kind.Has(any) ? null : reason;

    private static string? Always(Port port) => null;

    private static string? IfMessages(Port port) => Unless(port, Abilities.Messages, "It carries no messages.");

    private static string? IfReads(Port port) => port.Kind.Has(Abilities.OnlyWrites) ? "It delivers no messages." : IfMessages(port);

    private static string? IfKeys(Port port) => Unless(port, Abilities.Keys, "It accepts no shared access keys.");

    private static string? IfPasswords(Port port) => Unless(port, Abilities.Passwords, "It uses keys and tokens instead of passwords.");

    private static string? IfCreates(Port port) =>
        Unless(port, Abilities.CreatesTopics | Abilities.CreatesQueues, "It has no request for creating a topic or a durable queue.");
}
