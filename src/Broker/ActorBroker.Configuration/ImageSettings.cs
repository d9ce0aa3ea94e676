using System.Net;
using ActorBroker.Hocon;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>
/// Makes our image a replacement for apache/kafka, confluentinc/cp-kafka and bitnami/kafka. It turns their variables and mounted files
/// into Kafka properties, which are then checked like those of a server.properties file (docs/reference/image.md).
/// </summary>
internal sealed class ImageSettings
{
    private const string Prefix = "KAFKA_";
    private const string BitnamiPrefix = "KAFKA_CFG_";

    public static readonly string[] ClusterIdVariables = ["CLUSTER_ID", "KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID"];

    private static readonly string[] MountedProperties =
    [
        "/mnt/shared/config/server.properties", "/bitnami/kafka/config/server.properties", "/opt/bitnami/kafka/config/server.properties",
        "/opt/kafka/config/server.properties", "/opt/kafka/config/kraft/server.properties", "/etc/kafka/server.properties",
        "/etc/kafka/kafka.properties",
    ];

    private const string TuningDirectory = "/etc/actorbroker/conf.d";

    private readonly ImageEnvironment image;
    private readonly ImageProperties properties;

    /// <param name="read">The properties of the file, to which those of the variables are added.</param>
    private ImageSettings(ImageEnvironment image, List<Property> read) => (this.image, properties) = (image, new(read));

    /// <summary>Returns the properties file that is mounted at one of the other images' paths.</summary>
    public static string? FindPropertiesFile(ImageEnvironment image) => image.FindFile(MountedProperties);

    /// <summary>Returns the HOCON files that are mounted for tuning, in the order in which they apply after <c>--config</c>.</summary>
    public static IEnumerable<string> FindTuningFiles(ImageEnvironment image)
    {
        var directory = image.PathOf(TuningDirectory);
        try
        {
            var entries = Directory.Exists(directory) ? Directory.GetFileSystemEntries(directory, "*.conf") : [];
            foreach (var mistake in entries.Where(Directory.Exists))
            {
                image.Fail(mistake, "this is a directory. Docker creates one if the mounted file does not exist, so check its path.");
            }

            return entries.Where(static entry => !Directory.Exists(entry)).Order(StringComparer.Ordinal);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            image.Fail(directory, error.Message);
            return [];
        }
    }

    /// <summary>Adds the variables to the properties, and the image's defaults to the document. Call it before adding any source.</summary>
    public static void Apply(ImageEnvironment image, List<Property> read, SettingsDocument document, SettingSources sources)
    {
        var self = new ImageSettings(image, read);
        var services = new ImageServices(image, self.properties);

        // The services' images have variables for the JVM too.
        var isBroker = read.Count > 0 || image.Remaining(Prefix).Exists(static name =>
            name.Split('_') is not ([_, "REST" or "JMX" or "LOG4J" or "TOOLS" or "VERSION", ..] or [.., "OPTS"]));
        services.Apply(isBroker || image.Remaining("ACTORBROKER__").Count > 0);
        document.FirstTopics = ImageTopic.Read(image);
        self.AddVariables();
        new ImageCluster(image, self.properties).Apply(document);
        self.AddDefaults(document, services.HasOpenedPorts);
        var isKafka = read.Exists(static property => KafkaProperties.IsKafkas(property.Name))
            || sources is not { ConfigFile: null, DataDir: null };
        document.ReplacesRabbitMq = new ImageRabbitMq(image, document).TryApply(isKafka, self.DefaultListener);
    }

    /// <summary>Adds what accompanies a properties file outside the image: the JAAS file, and the users of kafka-storage.sh.</summary>
    public static void ApplyOnHost(List<Property> read, SettingsDocument document, SettingSources sources)
    {
        var host = ImageEnvironment.OfHost(sources, document);
        List<Property> all =
            [.. read, .. sources.Overrides.Select(static text => SettingsDocument.Assignment("--override", text, [])).OfType<Property>()];
        var given = all.Count;
        var properties = new ImageProperties(all);
        new ImageJavaOptions(host, properties).Apply();
        new ImageSecretFiles(host, properties).AddFormattedUsers($"{sources.PropertiesFile}.scram-users");

        // The JAAS file's sections are per listener, and would override the passwords that the properties set for all listeners.
        var hasUsers = (properties["sasl.plain.users"] ?? properties["plain.sasl.jaas.config"]) is not null;
        read.AddRange(all.Skip(given).Where(added => !hasUsers || !added.Name.Contains(".plain.sasl.", StringComparison.Ordinal)));
    }

    /// <summary>No single address suits both the host and other containers. Certificates and tickets are for fixed names.</summary>
    public static BrokerOptions AdvertiseRoutes(BrokerOptions options) => options.Cluster.IsClustered ? options : options with
    {
        Listeners =
        [
            .. options.Listeners.Select(static listener => listener with
            {
                AdvertisesRoute = listener is { AdvertisedHost: null, Host: "" or "0.0.0.0" or "::", Tls: null }
                    && listener.Sasl?.EnabledMechanisms.Contains("GSSAPI") != true,
            }),
        ],
    };

    private void AddVariables()
    {
        foreach (var variable in ClusterIdVariables)
        {
            properties.SetDefault(variable, "node.cluster-id", image.TakeSecret(variable));
        }

        // Each of these takes its variables, so that they do not become properties.
        var java = new ImageJavaOptions(image, properties);
        var bitnami = new ImageBitnamiSecurity(image, properties);
        var secrets = new ImageSecretFiles(image, properties);
        foreach (var prefix in (string[])[Prefix, BitnamiPrefix])
        {
            foreach (var variable in image.Remaining(prefix))
            {
                if (prefix == BitnamiPrefix || !variable.StartsWith(BitnamiPrefix, StringComparison.Ordinal))
                {
                    properties.Set(variable, ImageEnvironment.PropertyName(variable[prefix.Length..]), image.Take(variable)!);
                }
            }
        }

        if (properties["broker.id"] is "-1")
        {
            // ZooKeeper would generate an id.
            properties.Remove("broker.id");
        }

        CompleteListeners();
        CorrectListenerPrefixes();
        secrets.Apply();
        java.Apply();
        bitnami.Apply();
    }

    /// <summary>Listens on the advertised ports by default, and advertises the container's name for an empty host.</summary>
    private void CompleteListeners()
    {
        if (properties.Find("advertised.listeners") is not { } advertised)
        {
            return;
        }

        properties.Replace(advertised, advertised with { Value = advertised.Value.Replace("://:", $"://{Dns.GetHostName()}:") });

        // Bitnami's image keeps its default port, which Compose files then publish under another number.
        var keepsDefault = advertised.Source.StartsWith(BitnamiPrefix, StringComparison.Ordinal)
            && properties.ListenerNames().SequenceEqual(["plaintext"]);
        if (properties["listeners"] is null && !keepsDefault)
        {
            var host = HostPort.TryParse(DefaultListener)?.Host;
            var listeners = properties.ListOf(advertised.Name).Select(one => $"{one.Split(':')[0]}://{host}:{one.Split(':')[^1]}");
            properties.Set("KAFKA_ADVERTISED_LISTENERS", "listeners", string.Join(',', listeners));
        }
    }

    /// <summary>Restores the names of listeners and mechanisms that were written with single underscores, such as SASL_SSL.</summary>
    private void CorrectListenerPrefixes()
    {
        var listeners = properties.ListenerNames().OrderByDescending(static name => name.Length).ToList();
        foreach (var property in properties.ToList().Where(static one => one.Line == 0 && ListenerKeys.IsKafkas(one.Name)))
        {
            var rest = property.Name[ListenerKeys.KafkaPrefix.Length..].Replace(".scram.sha.", ".scram-sha-");
            var meant = listeners.Find(name => rest.StartsWith($"{name.Replace('_', '.').Replace('-', '.')}.", StringComparison.Ordinal));
            if (meant is not null)
            {
                rest = meant + rest[meant.Length..];
            }

            properties.Replace(property, property with { Name = ListenerKeys.KafkaPrefix + rest });
        }
    }

    private string DefaultListener => image.Take("ACTORBROKER_IMAGE_LISTENER") ?? "0.0.0.0:9092";

    /// <param name="hasAnonymousServices">Whether a service's variables opened its port. That must not open the console.</param>
    private void AddDefaults(SettingsDocument document, bool hasAnonymousServices)
    {
        const string Source = "the image's default";
        document.AddHocon(Source, "storage.data-dirs", $"[{HoconPrinter.Quote(ImageDataDirectory.Choose(image))}]");
        document.AddHocon(Source, "listeners", $"[{HoconPrinter.Quote($"PLAINTEXT://{DefaultListener}")}]");
        if (hasAnonymousServices)
        {
            document.AddHocon(Source, "console.allow-remote-anonymous", "true");
        }

        if (!hasAnonymousServices || image.Has("ACTORBROKER__CONSOLE__ALLOW_REMOTE_ANONYMOUS"))
        {
            document.AddHocon(Source, "console.listener", HoconPrinter.Quote(image.Take("ACTORBROKER_IMAGE_CONSOLE") ?? "0.0.0.0:8080"));
        }
    }
}
