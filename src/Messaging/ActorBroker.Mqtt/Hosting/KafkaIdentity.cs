using System.Text;
using ActorBroker.Client;
using ActorBroker.Model.Services;
using ActorBroker.Mqtt.Sessions;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Services.Runtime;
using ActorBroker.Services.Runtime.Access;
using ActorBroker.Services.Runtime.Listeners;

namespace ActorBroker.Mqtt.Hosting;

/// <summary>A client as one of Kafka's principals.</summary>
internal sealed class KafkaIdentity(Caller caller, IServiceNode node) : IClientIdentity
{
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

    public bool? Allows(bool isWrite, string kafkaTopic)
    {
        var operation = isWrite ? AclOperation.Write : AclOperation.Read;
        if (caller.Allows(operation, AclResourceType.Topic, kafkaTopic))
        {
            return true;
        }

        // A node denies everything while it rejoins the cluster. The second check writes to the audit log.
        return node.Health.IsReady
            ? node.Gateway!.Allows(caller.Identity, (sbyte)operation, (sbyte)AclResourceType.Topic, kafkaTopic, audit: true)
            : null;
    }

    public int RecordQuota(string clientId, bool isProduce, long bytes) =>
        ((IQueueGateway)node.Gateway!).RecordQuota(caller.Identity, clientId, isProduce, bytes);
}
