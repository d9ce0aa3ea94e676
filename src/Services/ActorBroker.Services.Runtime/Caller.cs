using System.Net;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Access;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Security;
using ActorBroker.Model.Services;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Services.Runtime;

/// <summary>A principal at an address, with the in-process clients that act for it. This class is thread-safe.</summary>
internal sealed class Caller(CallerIdentity identity, INodeGateway gateway, string service) : IAsyncDisposable
{
    public const string Anonymous = "User:ANONYMOUS";

    private const string ClusterName = "kafka-cluster";
    private const int AdminTimeoutMs = 15_000;

    private readonly Lock gate = new();
    private readonly Dictionary<Type, IAsyncDisposable> shared = [];
    private bool isDisposed;
    private long writesResumeMs;

    /// <summary>Gets the principal, such as <c>User:alice</c>.</summary>
    public string Principal => identity.Principal;

    public PrincipalGroups Groups => identity.Groups;

    public IPAddress Address => identity.Address;

    public CallerIdentity Identity => identity;

    /// <summary>Gets the key or token of an Azure client, whose rights narrow the ACLs; null for any other caller.</summary>
    public AdmittedUser? Admission { get; init; }

    /// <summary>Gets the services, whose own topics need a key with all rights.</summary>
    public Inventory? Services { private get; init; }

    /// <summary>Gets the value for <see cref="ClientOptions.BootstrapServers"/>.</summary>
    public string BootstrapServers => gateway.BootstrapServers;

    /// <summary>Gets the value for <see cref="ClientOptions.Connect"/>. It stays valid after the caller is disposed.</summary>
    public Func<string, int, CancellationToken, ValueTask<Stream>> Connect =>
        new GatewayConnector(gateway, identity) { OnBreak = Report, OnWriteThrottled = PauseWrites }.ConnectAsync;

    public ILoggerFactory Loggers { private get; init; } = NullLoggerFactory.Instance;

    /// <summary>Gets the clock for the pauses of quotas; null for the node itself, which has none.</summary>
    public TimeProvider? Time { private get; init; }

    /// <summary>Gets the source of the node's health; null if the caller needs no permission.</summary>
    public Func<(bool IsReady, string Text)>? ReadHealth { private get; init; }

    public KafkaAdmin Admin => Shared(static caller => new KafkaAdmin(caller.CreateOptions()));

    /// <summary>Returns the options of a client that acts as the caller.</summary>
    public ClientOptions CreateOptions() => new()
    {
        BootstrapServers = BootstrapServers,
        Connect = Connect,
        ClientId = $"actorbroker-{service}",
        ApiTimeoutMs = AdminTimeoutMs,
        BootstrapTimeoutMs = AdminTimeoutMs,
        RequestTimeoutMs = AdminTimeoutMs,
    };

    /// <summary>Waits until the caller is within its produce quota. A broker pauses a connection, so a new producer evades it.</summary>
    public Task WaitForWriteQuotaAsync(CancellationToken cancellation) =>
        Time is not null && Volatile.Read(ref writesResumeMs) is not 0 and var resumeMs && resumeMs - Time.NowMs() is > 0 and var waitMs
            ? Task.Delay(TimeSpan.FromMilliseconds(waitMs), Time, cancellation)
            : Task.CompletedTask;

    /// <summary>Logs that one of the caller's readers could not continue at its position.</summary>
    public void Report(LogBreak found) => ServiceTrace.ReaderMoved(Loggers.CreateLogger("ActorBroker.Services"), service, Principal, found);

    /// <summary>Returns the caller's single instance of a type, which is disposed with the caller.</summary>
    public T Shared<T>(Func<Caller, T> create)
        where T : class, IAsyncDisposable
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            if (!shared.TryGetValue(typeof(T), out var value))
            {
                shared[typeof(T)] = value = create(this);
            }

            return (T)value;
        }
    }

    /// <summary>Checks a permission without writing to the audit log, for filtering lists.</summary>
    public bool Allows(AclOperation operation, AclResourceType type, string name = "") =>
        Admission?.Rights.HasFlag(RightFor(operation, name)) != false && Authorize(operation, type, name, audit: false);

    /// <inheritdoc cref="INodeGateway.FindAcl"/>
    public bool? FindAcl(AclOperation operation, AclResourceType type, string name) =>
        gateway.FindAcl(identity, (sbyte)operation, (sbyte)type, name);

    /// <summary>Checks a permission, and writes a denial to the audit log.</summary>
    /// <exception cref="ServiceException">The permission is denied (403), or the node cannot check it now (503).</exception>
    public void Demand(AclOperation operation, AclResourceType type, string name = "")
    {
        if (Admission is { } key)
        {
            DemandRight(key, RightFor(operation, name), operation, name);
        }

        if (Authorize(operation, type, name, audit: true))
        {
            return;
        }

        // A node has no ACLs while it rejoins the cluster, and clients do not retry after a denial.
        if (ReadHealth?.Invoke() is (false, var health))
        {
            throw ServiceException.NotServing(health);
        }

        // The node may have become ready since the first check.
        if (!Authorize(operation, type, name, audit: false))
        {
            var kind = JsonNamingPolicy.SnakeCaseUpper.ConvertName(type.ToString());
            var resource = type == AclResourceType.Cluster ? "the cluster" : $"{kind.ToLowerInvariant()} {name}";
            throw new ServiceException(
                403, $"{kind}_AUTHORIZATION_FAILED",
                $"{Principal} is not authorized to {operation.ToString().ToLowerInvariant()} {resource}.");
        }
    }

    /// <summary>Checks a right of a key that the caller has presented, and writes a denial to the audit log.</summary>
    /// <inheritdoc cref="AdmittedUser.Demand" path="/exception"/>
    public void DemandRight(AdmittedUser? key, KeyRights right, AclOperation operation, string topic)
    {
        if (key?.Rights.HasFlag(right) == false)
        {
            AuditDenial(operation, topic, $"the shared access key has only the rights {key.Rights}");
            key.Demand(right);
        }
    }

    /// <inheritdoc cref="INodeGateway.HasGrant"/>
    public bool HasGrant(AclOperation operation, string prefix, string? name) => gateway.HasGrant(identity, (sbyte)operation, prefix, name);

    /// <summary>Names a client that has told its id only after its login.</summary>
    public void Identify(string? clientId) =>
        identity = identity with { Origin = identity.Origin is { } origin ? origin with { ClientId = clientId } : null };

    /// <inheritdoc cref="INodeGateway.AuditDenial"/>
    public void AuditDenial(AclOperation operation, string topic, string reason) =>
        gateway.AuditDenial(identity, (sbyte)operation, topic, reason);

    /// <inheritdoc cref="INodeGateway.AuditChange"/>
    public void AuditChange(string resource, string details) => gateway.AuditChange(identity, resource, details);

    public async ValueTask DisposeAsync()
    {
        IAsyncDisposable[] values;
        lock (gate)
        {
            isDisposed = true;
            values = [.. shared.Values];
            shared.Clear();
        }

        await Task.WhenAll(values.Select(static value => value.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    /// <summary>Over AMQP, Alter changes only a subscription's rules, which Azure allows to its listeners.</summary>
    private KeyRights RightFor(AclOperation operation, string topic) => operation switch
    {
        _ when Admission!.Rights == KeyRights.Manage || Services?.IsInternal(topic) == true => KeyRights.Manage,
        AclOperation.Describe => KeyRights.None,
        AclOperation.Write => KeyRights.Send,
        AclOperation.Read or AclOperation.Alter => KeyRights.Listen,
        _ => KeyRights.Manage,
    };

    private void PauseWrites(int throttleMs) => Volatile.Write(ref writesResumeMs, (Time?.NowMs() + throttleMs) ?? 0);

    private bool Authorize(AclOperation operation, AclResourceType type, string name, bool audit) =>
        gateway.Allows(identity, (sbyte)operation, (sbyte)type, type == AclResourceType.Cluster ? ClusterName : name, audit);
}
