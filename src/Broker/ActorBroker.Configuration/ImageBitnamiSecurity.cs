using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Reads the variables of Bitnami's image for users and certificates. Its well-known default passwords are not adopted.</summary>
internal sealed class ImageBitnamiSecurity
{
    private const string Users = "KAFKA_CLIENT_USERS";
    private const string ClientAuth = "KAFKA_TLS_CLIENT_AUTH";
    private const string Mechanisms = "sasl.enabled.mechanisms";

    private static readonly string[] CertificateDirectories = ["/opt/bitnami/kafka/config/certs", "/bitnami/kafka/config/certs"];

    // These concern ZooKeeper, the controller's listener, or the files of Bitnami's own scripts.
    private static readonly string[] Unneeded =
    [
        "KAFKA_ENABLE_KRAFT", "KAFKA_CLIENT_LISTENER_NAME", "KAFKA_SKIP_KRAFT_STORAGE_INIT", "KAFKA_CONTROLLER_USER",
        "KAFKA_CONTROLLER_PASSWORD", "KAFKA_ZOOKEEPER_PROTOCOL", "KAFKA_ZOOKEEPER_USER", "KAFKA_ZOOKEEPER_PASSWORD",
    ];

    private readonly ImageEnvironment image;
    private readonly ImageProperties properties;
    private readonly bool isBitnami;
    private readonly Dictionary<string, string?> values = [];

    public ImageBitnamiSecurity(ImageEnvironment image, ImageProperties properties)
    {
        (this.image, this.properties) = (image, properties);
        string[] known =
        [
            Users, "KAFKA_CLIENT_PASSWORDS", "KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD", "KAFKA_CERTIFICATE_PASSWORD",
            "KAFKA_TLS_TYPE", "KAFKA_TLS_TRUSTSTORE_FILE", ClientAuth, .. Unneeded,
            .. image.Remaining("KAFKA_TLS_").Where(static name => name.EndsWith("_CLIENT_AUTH", StringComparison.Ordinal)),
        ];
        foreach (var name in known)
        {
            values[name] = image.TakeSecret(name);
        }

        isBitnami = image.Remaining("KAFKA_CFG_").Count > 0 || values.Values.Any(static value => value is not null);
    }

    public void Apply()
    {
        if (isBitnami)
        {
            AddUsers();
            AddCertificates();
        }
    }

    private static string[] Split(string? list) => list?.Split([',', ';', ' '], StringSplitOptions.RemoveEmptyEntries) ?? [];

    private void AddUsers()
    {
        var (names, passwords) = (Split(values[Users]), Split(values["KAFKA_CLIENT_PASSWORDS"]));
        var listeners = properties.ClientListeners(static protocol => protocol.UsesSasl());
        if (listeners.Count == 0)
        {
            if (names.Length > 0)
            {
                image.Warn(Users, "no listener uses SASL, so clients need no password. Map a listener to SASL_PLAINTEXT or SASL_SSL.");
            }

            return;
        }

        if (names.Length != passwords.Length)
        {
            image.Fail(Users, $"it has {names.Length} users, but KAFKA_CLIENT_PASSWORDS has {passwords.Length} passwords.");
            return;
        }

        var users = names.Zip(passwords, static (name, password) => $"{name}:{password}").ToList();
        var (broker, secret) = (values["KAFKA_INTER_BROKER_USER"], values["KAFKA_INTER_BROKER_PASSWORD"]);
        if (broker is not null && secret is not null && !names.Contains(broker))
        {
            users.Add($"{broker}:{secret}");
        }

        properties.SetDefault(Users, Mechanisms, "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
        properties.Append(Users, "sasl.plain.users", users);
        properties.Append(Users, "first-users", users);
    }

    private void AddCertificates()
    {
        if (properties.ClientListeners(static protocol => protocol.UsesTls()).Count == 0)
        {
            return;
        }

        const string Type = "KAFKA_TLS_TYPE";
        const string Password = "KAFKA_CERTIFICATE_PASSWORD";
        var trusted = values["KAFKA_TLS_TRUSTSTORE_FILE"] is { } file ? image.PathOf(file) : null;
        properties.SetDefault(Password, "ssl.key.password", values[Password]);
        if ("PEM".Equals(values[Type], StringComparison.OrdinalIgnoreCase))
        {
            properties.SetDefault(Type, "ssl.keystore.key", FindCertificate("kafka.keystore.key"));
            properties.SetDefault(Type, "ssl.keystore.certificate.chain", FindCertificate("kafka.keystore.pem"));
            properties.SetDefault(Type, "ssl.truststore.location", trusted ?? FindCertificate("kafka.truststore.pem"));
        }
        else
        {
            properties.SetDefault(Type, "ssl.keystore.location", FindCertificate("kafka.keystore.jks"));
            properties.SetDefault(Type, "ssl.truststore.location", trusted ?? FindCertificate("kafka.truststore.jks"));
            properties.SetDefault(Password, "ssl.keystore.password", values[Password]);
            properties.SetDefault(Password, "ssl.truststore.password", values[Password]);
        }

        // Unlike Kafka, that image requires client certificates by default.
        properties.SetDefault(ClientAuth, "ssl.client.auth", values[ClientAuth] ?? "required");
        foreach (var (variable, value) in values.Where(static one => one.Key.EndsWith("_CLIENT_AUTH", StringComparison.Ordinal)))
        {
            var listener = variable == ClientAuth ? null : variable["KAFKA_TLS_".Length..^"_CLIENT_AUTH".Length].ToLowerInvariant();
            if (listener is not null && value is not null)
            {
                if (!properties.ListenerNames().Contains(listener))
                {
                    image.Fail(variable, $"no listener is named {listener.ToUpperInvariant()}. Correct the variable's name.");
                }

                properties.Set(variable, $"{ListenerKeys.KafkaPrefix}{listener}.ssl.client.auth", value);
            }
        }
    }

    private string? FindCertificate(string name) => image.FindFile([.. CertificateDirectories.Select(directory => $"{directory}/{name}")]);
}
