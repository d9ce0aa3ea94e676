using System.Text.Json;
using ActorBroker.Model.Options;
using ActorBroker.Model.Text;

namespace ActorBroker.Configuration;

/// <summary>Checks and completes the settings for the users of RabbitMQ and Mosquitto.</summary>
internal static class ProtocolLoginBinder
{
    public static BrokerOptions Bind(SettingsReader read, BrokerOptions options)
    {
        if (options is { Amqp.RequiresLogin: true, Authorizer.Enabled: false })
        {
            options = EnableAcls(read, options);
        }

        CheckDefaultUser(read, options);
        if (options.Authorizer is { RestrictsAnonymous: true, Enabled: false })
        {
            options = options with { Authorizer = WithAnonymous(options.Authorizer) with { AllowEveryoneIfNoAclFound = true } };
        }

        if (options is { Registry.ProtectsTopic: true, Authorizer.Enabled: false })
        {
            read.Add("registry.protect-topic", "has no effect without ACLs. Set authorizer.type.");
        }

        foreach (var path in options.Amqp.Definitions)
        {
            TryRead(read, "amqp.definitions", path, () => CheckDefinitions(read, path));
        }

        if (options.Mqtt.AclFile is { } file)
        {
            TryRead(read, "mqtt.acl-file", file, () => options = ReadAclFile(read, options, file));
        }

        return options;
    }

    private static BrokerOptions EnableAcls(SettingsReader read, BrokerOptions options)
    {
        if (options.Listeners.FirstOrDefault(HasUsers) is { } listener)
        {
            read.Add("amqp.require-login",
                $"needs ACLs, which also apply to the users of listener {listener.Name}. Set authorizer.type and authorizer.super-users.");
        }

        return options with { Authorizer = WithAnonymous(options.Authorizer) with { AllowEveryoneIfNoAclFound = false } };
    }

    private static AuthorizerOptions WithAnonymous(AuthorizerOptions options) =>
        options with { Enabled = true, SuperUsers = [.. options.SuperUsers, "User:ANONYMOUS"] };

    private static bool HasUsers(ListenerOptions listener) =>
        listener is { Sasl: not null } or { Tls.ClientAuthentication: not ClientAuthentication.None };

    private static void CheckDefaultUser(SettingsReader read, BrokerOptions options)
    {
        var amqp = options.Amqp;
        ServiceBinder.Require(read, "amqp.default-vhost", amqp.DefaultVirtualHost is not "", "the name of a virtual host");
        if ((amqp.DefaultUser is null) != (amqp.DefaultPassword is null or { Value: "" }))
        {
            read.Add("amqp.default-user", "set it together with amqp.default-password, which must not be empty.");
        }
        else if (amqp.DefaultUser is not null && !options.Authorizer.Enabled)
        {
            read.Add("amqp.default-user", "has no effect without ACLs. Set amqp.require-login, or an authorizer.");
        }
    }

    private static void CheckDefinitions(SettingsReader read, string path)
    {
        foreach (var file in AmqpOptions.FilesOf(path))
        {
            try
            {
                JsonDocument.Parse(TextInput.ReadText(file, TextInput.MaxDataBytes), new() { AllowTrailingCommas = true }).Dispose();
            }
            catch (JsonException error)
            {
                // The parser's message can quote a password.
                read.Add("amqp.definitions", $"{file} is not valid JSON at line {error.LineNumber + 1}. Correct it, or export it again.");
            }
        }
    }

    private static BrokerOptions ReadAclFile(SettingsReader read, BrokerOptions options, string path)
    {
        var file = new MosquittoAclFile(TextInput.ReadText(path, TextInput.MaxDataBytes));
        file.Errors.ForEach(error => read.Add("mqtt.acl-file", $"{path}, {error}"));
        if (file.HasUsers && options.Mqtt is { RequiresLogin: false } and not { Tls.ClientAuthentication: not ClientAuthentication.None }
            && !options.Listeners.Any(HasUsers))
        {
            read.Security.Report(
                new(read.LabelOf("mqtt.acl-file"), $"{path} has rules for users, but all clients are anonymous", "Set mqtt.require-login"));
        }

        return options with { Mqtt = options.Mqtt with { FilePermissions = file.Rules } };
    }

    private static void TryRead(SettingsReader read, string setting, string path, Action action)
    {
        try
        {
            action();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException or InvalidDataException)
        {
            read.Add(setting, $"failed to read {path}: {error.Message}");
        }
    }
}
