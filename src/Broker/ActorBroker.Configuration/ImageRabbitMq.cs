using System.Text.Json;
using ActorBroker.Hocon;
using ActorBroker.Model.Options;
using ActorBroker.Model.Text;

namespace ActorBroker.Configuration;

/// <summary>Turns the variables and files of RabbitMQ's images into defaults, which our settings override (reference/image.md).</summary>
internal sealed class ImageRabbitMq(ImageEnvironment image, SettingsDocument document)
{
    private const string Default = "the image's default for RabbitMQ";
    private const string Guest = "guest";
    private const string ImagesDefaults = $"{RabbitMqFiles.Home}/conf.d/10-defaults.conf";
    private const string UsualDefinitions = $"{RabbitMqFiles.Home}/definitions.json";

    private static readonly string[] Volumes = ["/var/lib/rabbitmq/mnesia", "/bitnami/rabbitmq/mnesia"];

    private static readonly (string Variable, string Name)[] Variables =
    [
        ("RABBITMQ_DEFAULT_USER", "default_user"), ("RABBITMQ_DEFAULT_PASS", "default_pass"), ("RABBITMQ_DEFAULT_VHOST", "default_vhost"),
        ("RABBITMQ_NODE_PORT", "listeners.tcp.default"), ("RABBITMQ_NODE_PORT_NUMBER", "listeners.tcp.default"),
        ("RABBITMQ_MANAGEMENT_PORT_NUMBER", "management.tcp.port"), ("RABBITMQ_DEFINITIONS_FILE", "load_definitions"),
    ];

    private readonly RabbitMqFiles files = new(image);

    /// <summary>Returns false, and changes nothing, unless the container replaces RabbitMQ's.</summary>
    /// <param name="isKafka">Whether it has settings of a Kafka broker. Variables alone are then meant for other containers.</param>
    /// <param name="kafkaListener">The default address of Kafka's listener.</param>
    public bool TryApply(bool isKafka, string kafkaListener)
    {
        var mounts = image.ReadMounts().FindAll(static mount => mount.Contains("rabbitmq", StringComparison.Ordinal));
        var volume = Array.Find(Volumes, path => mounts.Exists(mount => ImageDataDirectory.IsWithin(path, mount)));
        var usual = ImageDataDirectory.Choose(image);
        var data = volume is null ? Path.Join(usual, "rabbitmq") : image.PathOf($"{volume}/actorbroker");
        var hasOtherData = StoredIdentity.TryRead(usual) is not null;
        if (!image.Has("ACTORBROKER_IMAGE_RABBITMQ") && StoredIdentity.TryRead(data) is null && !IsImplied(isKafka, hasOtherData, volume))
        {
            return false;
        }

        if (!hasOtherData)
        {
            CheckVolume(volume, data);
            document.AddHocon(Default, "storage.data-dirs", $"[{HoconPrinter.Quote(data)}]");
        }

        // Variables alone may come from a shared env file, in a container whose Kafka clients must still reach it.
        var replacesRabbit = image.Has("ACTORBROKER_IMAGE_RABBITMQ") || HasFiles(volume);
        if (replacesRabbit && !isKafka && !hasOtherData && !image.Has("ACTORBROKER__ADVERTISED_LISTENERS"))
        {
            // Kafka's port has no login, and would reach the queues' topics without RabbitMQ's password.
            document.AddHocon(Default, "listeners", $"[\"PLAINTEXT://127.0.0.1:{HostPort.TryParse(kafkaListener)?.Port}\"]");
        }

        try
        {
            var settings = new ImageProperties(files.ReadSettings());
            AddVariables(settings);
            ConfineGuest(settings, mounts);
            var hasGuest = AddUsers(settings);
            new RabbitMqSettings(image, document, files.ReadPlugins()) { HasGuest = hasGuest }.Apply(settings);
            ReportRemaining();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            image.Fail("RabbitMQ's files", $"{error.Message} The container's user (1654 by default) must be able to read them.");
        }

        return true;
    }

    /// <summary>RabbitMQ admits guest only from loopback. Its image lifts that limit in a file, which a mounted directory hides.</summary>
    private static void ConfineGuest(ImageProperties settings, List<string> mounts)
    {
        if (mounts.Find(static mount => ImageDataDirectory.IsWithin(ImagesDefaults, mount)) is { } hiding
            && !settings.ToList().Exists(static one => one.Name.Split('.')[0] == "loopback_users"))
        {
            settings.Set($"the mount at {hiding}", $"loopback_users.{Guest}", "true");
        }
    }

    private bool HasFiles(string? volume) => volume is not null || (image.PathOf(RabbitMqFiles.Home) is var home && Directory.Exists(home)
        && Directory.EnumerateFiles(home, "*", new EnumerationOptions { RecurseSubdirectories = true }).Any());

    private bool IsImplied(bool isKafka, bool hasOtherData, string? volume)
    {
        var hasFiles = HasFiles(volume);
        string[] signs = ["RABBITMQ_DEFAULT_", "RABBITMQ_ERLANG_COOKIE", "RABBITMQ_CONFIG_FILE", "RABBITMQ_SERVER_", "RABBITMQ_NODE"];
        if (!hasFiles && !signs.SelectMany(image.Remaining).Any())
        {
            return false;
        }

        var hasListeners = isKafka || image.Has("ACTORBROKER__LISTENERS") || image.Has("ACTORBROKER__ADVERTISED_LISTENERS");
        if (hasOtherData || image.Has("ACTORBROKER__AMQP__LISTENER") || (hasListeners && !hasFiles))
        {
            image.Warn("RabbitMQ's variables and files", $"ignored, because the node has other {(hasOtherData ? "data" : "settings")}. "
                + "To apply them, set ACTORBROKER_IMAGE_RABBITMQ=true.");
            return false;
        }

        return true;
    }

    /// <summary>An empty broker on RabbitMQ's volume would look as if the messages were lost.</summary>
    private void CheckVolume(string? volume, string data)
    {
        if (volume is not null && StoredIdentity.TryRead(data) is null && Directory.Exists(image.PathOf(volume))
            && Directory.EnumerateDirectories(image.PathOf(volume), "*@*", new EnumerationOptions()).Any())
        {
            image.Fail(volume, "the volume has RabbitMQ's data, which only RabbitMQ can read. Mount an empty volume, and move the messages "
                + "with actorbroker queues migrate (docs/guides/rabbitmq.md).");
        }
    }

    private void AddVariables(ImageProperties settings)
    {
        foreach (var (variable, name) in Variables)
        {
            if (image.TakeSecret(variable) is { } value)
            {
                settings.Set(variable, name, value);
            }
        }

        // Bitnami's names are also common in a file of variables for the applications, so they have the lowest precedence.
        if (settings["default_user"] is null && settings["default_pass"] is null && !image.Has("RABBITMQ_USER")
            && image.TakeSecret("RABBITMQ_PASSWORD") is { } password)
        {
            settings.Set("RABBITMQ_USERNAME", "default_user", image.Take("RABBITMQ_USERNAME") ?? "user");
            settings.Set("RABBITMQ_PASSWORD", "default_pass", password);
            settings.SetDefault("RABBITMQ_VHOST", "default_vhost", image.Take("RABBITMQ_VHOST"));
        }

        if (image.Take("RABBITMQ_LOAD_DEFINITIONS") is { } load and ("yes" or "true" or ['/', ..]))
        {
            settings.SetDefault("RABBITMQ_LOAD_DEFINITIONS", "load_definitions",
                load is ['/', ..] ? load : File.Exists(image.PathOf(UsualDefinitions)) ? UsualDefinitions : "/app/load_definition.json");
        }
    }

    /// <summary>Returns whether the first administrator is guest, with the well-known password.</summary>
    private bool AddUsers(ImageProperties settings)
    {
        string[] names = ["load_definitions", "management.load_definitions", "definitions.local.path"];
        var named = names.Select(name => settings[name]?.Trim('"')).OfType<string>().Distinct().ToList();
        List<string> paths = named.Count == 0 && File.Exists(image.PathOf(UsualDefinitions)) ? [UsualDefinitions] : named;
        document.AddHocon(Default, "amqp.definitions", $"[{string.Join(", ", paths.Select(image.PathOf).Select(HoconPrinter.Quote))}]");
        document.AddHocon(Default, "amqp.require-login", "true");
        document.AddHocon(Default, "amqp.default-vhost", HoconPrinter.Quote(settings["default_vhost"] ?? "/"));

        // As in RabbitMQ, the users of a definitions file replace guest.
        var hasGuest = false;
        if ((settings["default_user"] ?? settings["default_pass"]) is not null
            || !named.SelectMany(one => files.List(one, "*.json")).Any(HasUsers))
        {
            hasGuest = (settings["default_user"], settings["default_pass"]) is (null or Guest, null or Guest);
            document.AddHocon(Default, "amqp.default-user", HoconPrinter.Quote(settings["default_user"] ?? Guest));
            document.AddHocon(Default, "amqp.default-password", HoconPrinter.Quote(settings["default_pass"] ?? Guest));
        }

        Array.ForEach([.. names, "default_user", "default_pass", "default_vhost"], settings.Remove);
        return hasGuest;
    }

    private bool HasUsers(string path)
    {
        try
        {
            var text = TextInput.ReadText(image.PathOf(path), TextInput.MaxDataBytes);
            using var json = JsonDocument.Parse(text, new() { AllowTrailingCommas = true });
            return json.RootElement.TryGetProperty("users", out var users) && users.GetArrayLength() > 0;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or IOException)
        {
            // The node reports the file when it loads it.
            return true;
        }
    }

    private void ReportRemaining()
    {
        var byIsEssential = image.Remaining("RABBITMQ_").ToLookup(static name =>
            name.Split('_') is [_, "SSL", "CERTFILE" or "CERT", ..] or [_, "LDAP", ..] or [_, "CLUSTER", "NODE", "NAME"]);
        foreach (var variable in byIsEssential[true])
        {
            image.Security.Report(
                UnsupportedSecurity.Of(variable, "Set TLS in rabbitmq.conf, and a cluster with cluster.voters (docs/reference/image.md)"));
        }

        if (byIsEssential.Contains(false))
        {
            image.Warn(string.Join(", ", byIsEssential[false]), "this has no effect here.");
        }
    }
}
