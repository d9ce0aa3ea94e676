using System.Text;
using ActorBroker.Client;
using ActorBroker.Model.Services;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.Sessions;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.Access;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>A client as one of Kafka's principals.</summary>
internal sealed class KafkaIdentity(Caller caller, IServiceNode node) : IClientIdentity
{
    /// <summary>An ACL on a topic's name with this suffix applies only to MQTT. No topic can have such a name.</summary>
    private const string MqttSuffix = ":mqtt";

    public StoredUser Stored => StoredUser.Of(caller, node);

    public string Principal => caller.Principal;

    public IEnumerable<string> Groups => caller.Groups.Principals;

    /// <summary>A password without a user name, or with an empty one, is a token. Without a password, the certificate applies.</summary>
    /// <exception cref="MqttException">The client is rejected.</exception>
    public static async Task<IClientIdentity> AuthenticateAsync(ServiceConnection connection, string? user, byte[]? password)
    {
        try
        {
            var login = password is null or [] ? default(ServiceLogin?) : new(user is "" ? null : user, Encoding.UTF8.GetString(password));
            return new KafkaIdentity(await connection.AuthenticateAsync(login).ConfigureAwait(false), connection.Context.Node);
        }
        catch (ServiceException error)
        {
            throw new MqttException(CodeOf(error), error.Message);
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or ObjectDisposedException)
        {
            throw new MqttException(ReasonCode.ServerUnavailable, "the node is not ready");
        }
    }

    public static ReasonCode CodeOf(ServiceException error) => error.Error switch
    {
        "SASL_AUTHENTICATION_FAILED" => ReasonCode.BadUserNameOrPassword,
        "LOGIN_REQUIRED" => ReasonCode.NotAuthorized,
        "TOO_MANY_LOGINS" => ReasonCode.ConnectionRateExceeded,
        "TOO_MANY_CONNECTIONS" => ReasonCode.QuotaExceeded,
        _ => ReasonCode.ServerUnavailable,
    };

    /// <inheritdoc cref="Logs.IMessageLogs.FindDenial"/>
    public static string? FindDenial(IServiceNode node, StoredUser user, MqttMessage message)
    {
        var permissions = ((IUserGateway)node.Gateway!).Permissions ?? throw new IOException("the node does not know the permissions yet");
        var identity = user.ToIdentity();
        var rules = SessionAccess.PermissionsOf(
            PermissionIndex.Of(node.Options.Mqtt),
            user.Principal, identity.Groups.Principals, Encoding.UTF8.GetString(message.ClientId.Span));
        if (rules.IsDenied(isPublish: true, message.Topic) || !rules.IsAllowed(isPublish: true, message.Topic))
        {
            return $"mqtt.permissions does not let {user.Principal} publish to its topic";
        }

        return user.FindDeletion(permissions) ?? (Allows(node, permissions, identity, AclOperation.Write, message.KafkaTopic)
            ? null
            : $"{user.Principal} needs Write on the Kafka topic {message.KafkaTopic}");
    }

    public bool? Allows(bool isWrite, string kafkaTopic)
    {
        var operation = isWrite ? AclOperation.Write : AclOperation.Read;
        if (!node.Health.IsReady || ((IUserGateway)node.Gateway!).Permissions is not { } permissions)
        {
            return null;
        }

        if (Allows(node, permissions, caller.Identity, operation, kafkaTopic))
        {
            return true;
        }

        // This check only writes to the audit log.
        var denied = caller.Allows(operation, AclResourceType.Topic, kafkaTopic) ? kafkaTopic + MqttSuffix : kafkaTopic;
        node.Gateway.Allows(caller.Identity, (sbyte)operation, (sbyte)AclResourceType.Topic, denied, audit: true);
        return false;
    }

    public void AuditDenial(bool isWrite, string topic) =>
        caller.AuditDenial(isWrite ? AclOperation.Write : AclOperation.Read, topic, "mqtt.permissions does not allow it");

    public int RecordQuota(string clientId, bool isProduce, long bytes) =>
        ((IQueueGateway)node.Gateway!).RecordQuota(caller.Identity, clientId, isProduce, bytes);

    /// <summary>A deny on either name takes precedence.</summary>
    private static bool Allows(IServiceNode node, IPermissionView permissions, CallerIdentity user, AclOperation operation, string topic)
    {
        const sbyte type = (sbyte)AclResourceType.Topic;
        return permissions.FindAcl(user, (sbyte)operation, type, topic + MqttSuffix) is { } isAllowed
            ? isAllowed && permissions.FindAcl(user, (sbyte)operation, type, topic) != false
            : Has(topic) || (node.Options.Mqtt.UsesRabbitPermissions && permissions.FindAcl(user, (sbyte)operation, type, topic) is null
                && Has("exchange.amq.topic") && (operation == AclOperation.Write || Has("queue.mqtt-subscription-")));

        bool Has(string name) => permissions.Allows(user, (sbyte)operation, type, name);
    }
}
