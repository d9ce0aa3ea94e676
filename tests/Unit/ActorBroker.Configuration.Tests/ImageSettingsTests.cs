using System.Net;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration.Tests;

public sealed partial class ImageSettingsTests : IDisposable
{
    private const string Identity = "cluster.id=stored\nnode.id=1\nversion=1\n";
    private const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    private const string SaslListener = "KAFKA_LISTENERS=SASL_PLAINTEXT://:9092 KAFKA_SASL_ENABLED_MECHANISMS=PLAIN";
    private const string Jaas = $"{SaslListener} KAFKA_OPTS=-Djava.security.auth.login.config=/etc/kafka/jaas.conf";
    private const string Kraft = "KAFKA_NODE_ID=7 KAFKA_PROCESS_ROLES=broker,controller KAFKA_CONTROLLER_LISTENER_NAMES=QUORUM "
        + "KAFKA_LISTENERS=APPS://:9092,QUORUM://:9093 KAFKA_INTER_BROKER_LISTENER_NAME=APPS";

    private readonly SettingsFiles files = new();

    public void Dispose() => files.Dispose();

    [Fact]
    public void Variables_are_properties()
    {
        var options = Load($"{Kraft} KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=APPS:PLAINTEXT,QUORUM:PLAINTEXT CLUSTER_ID=first-cluster "
            + "KAFKA_ADVERTISED_LISTENERS=APPS://localhost:9000 KAFKA_CONTROLLER_QUORUM_VOTERS=7@localhost:9093 KAFKA_NUM_PARTITIONS=4")
            .Options;

        Assert.Equal((7, "first-cluster", 4), (options.Node.Id.Value, options.Node.ClusterId, options.Topics.NumPartitions));
        Assert.Equal([("APPS", "localhost", 9000)], options.Listeners
            .Select(static one => (one.Name, one.AdvertisedHost, one.AdvertisedPort)));
        Assert.False(options.Cluster.IsClustered);
    }

    [Fact]
    public void Mounted_tuning_files_apply_by_name()
    {
        Write("/etc/actorbroker/conf.d/b.conf", "actorbroker.topics.num-partitions = 6");
        Write("/etc/actorbroker/conf.d/a.conf", "actorbroker { topics.num-partitions = 4, node.rack = a }");
        Write("/etc/actorbroker/conf.d/notes.txt", "not HOCON");

        var options = Load("KAFKA_NODE_ID=1").Options;

        Assert.Equal((6, "a"), (options.Topics.NumPartitions, options.Node.Rack));
    }

    [Fact]
    public void A_directory_in_place_of_a_tuning_file_stops_the_start()
    {
        Directory.CreateDirectory($"{files.Root}/etc/actorbroker/conf.d/tuning.conf");

        Assert.Contains("tuning.conf: this is a directory", Assert.Throws<OptionsException>(() => Load("KAFKA_NODE_ID=1")).Message);
    }

    [Fact]
    public void Variables_that_contradict_existing_data_are_ignored_with_a_warning()
    {
        Write("/var/lib/actorbroker/meta.properties", Identity);

        var (options, warnings) = Load($"{Kraft} KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=APPS:PLAINTEXT,QUORUM:PLAINTEXT CLUSTER_ID=other "
            + $"KAFKA_CONTROLLER_QUORUM_VOTERS=7@localhost:9093 KAFKA_LOG_DIRS={files.Root}/empty KAFKA_NUM_PARTITIONS=4");

        Assert.Equal((1, null, 4), (options.Node.Id.Value, options.Node.ClusterId, options.Topics.NumPartitions));
        Assert.Equal([$"{files.Root}/var/lib/actorbroker"], options.Storage.DataDirs);
        Assert.Equal(
            ["KAFKA_LOG_DIRS", "KAFKA_NODE_ID", "KAFKA_CONTROLLER_QUORUM_VOTERS", "CLUSTER_ID"],
            warnings.Select(static one => one.Split(": ignored, because")).Where(static one => one.Length > 1).Select(Enumerable.First));
    }

    [Theory]
    [InlineData("1", "KAFKA_NODE_ID=2 KAFKA_CONTROLLER_QUORUM_VOTERS=1@127.0.0.1:9093,2@127.0.0.1:9094")]
    [InlineData("3", "KAFKA_NODE_ID=2")]
    public void The_volume_of_another_node_does_not_change_the_ids(string storedId, string variables)
    {
        Write("/var/lib/actorbroker/meta.properties", $"cluster.id=stored\nnode.id={storedId}\n");

        var node = Load($"CLUSTER_ID=other {variables}").Options.Node;

        Assert.Equal((2, "other"), (node.Id.Value, node.ClusterId));
    }

    [Fact]
    public void The_variables_apply_to_a_volume_of_an_image_that_read_them()
    {
        Write("/var/lib/actorbroker/meta.properties", Identity);
        Write("/var/lib/actorbroker/meta.properties.tmp", Identity);

        var options = Load($"KAFKA_NODE_ID=4 CLUSTER_ID=other KAFKA_LOG_DIRS={files.Root}/empty").Options;

        Assert.Equal((4, "other", $"{files.Root}/empty"), (options.Node.Id.Value, options.Node.ClusterId, options.Storage.DataDirs[0]));
    }

    [Fact]
    public void An_ignored_variable_stays_ignored_after_a_restart()
    {
        Write("/var/lib/actorbroker/meta.properties", Identity);
        Load("CLUSTER_ID=other");
        Write("/var/lib/actorbroker/meta.properties.tmp", Identity);

        Assert.Null(Load("CLUSTER_ID=other").Options.Node.ClusterId);
    }

    [Fact]
    public void A_log_directory_that_has_data_stays_in_use()
    {
        Write("/var/lib/actorbroker/meta.properties", Identity);
        Write("/logs/meta.properties", Identity);

        Assert.Equal([$"{files.Root}/logs"], Load($"KAFKA_LOG_DIRS={files.Root}/logs").Options.Storage.DataDirs);
    }

    [Fact]
    public void Data_in_the_working_directory_stays_in_use()
    {
        Write("/data/meta.properties", Identity);

        Assert.Equal([$"{files.Root}/data"], Load("").Options.Storage.DataDirs);
    }

    [Fact]
    public void Outside_the_image_they_change_nothing()
    {
        Write("/mnt/shared/config/server.properties", "num.partitions=9");
        var loaded = Load("ACTORBROKER_IMAGE= KAFKA_NUM_PARTITIONS=4 KAFKA_LISTENERS=nonsense CLUSTER_ID=x KSQL_BOOTSTRAP_SERVERS=a:1");

        Assert.Equal(
            (1, null, "127.0.0.1"), (loaded.Options.Topics.NumPartitions, loaded.Options.Node.ClusterId, loaded.Options.Listeners[0].Host));
        Assert.Empty(loaded.Warnings);
    }

    [Fact]
    public void The_variables_of_a_kubernetes_service_are_not_properties() => Assert.Empty(Load(
        "KAFKA_PORT=tcp://10.0.0.1:9092 KAFKA_SERVICE_HOST=10.0.0.1 KAFKA_SERVICE_PORT_SSL=9093 KAFKA_PORT_9092_TCP_ADDR=10.0.0.1 "
        + "KAFKA_SSL_PORT=tcp://10.0.0.2:9093 KAFKA_REST_PORT_8082_TCP=tcp://10.0.0.3:8082 CONNECT_TIMEOUT=5").Warnings);

    [Fact]
    public void Listeners_default_to_the_advertised_ports()
    {
        var listeners = Load("KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:9092,OUT://localhost:29092 "
            + "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT").Options.Listeners;

        Assert.Equal(
            [("0.0.0.0", 9092, Dns.GetHostName()), ("0.0.0.0", 29092, "localhost")],
            listeners.Select(static one => (one.Host, one.Port, one.AdvertisedHost)));
    }

    [Theory]
    [InlineData("", 2)]
    [InlineData("KAFKA_NUM_PARTITIONS=3", 3)]
    [InlineData("KAFKA_NUM_PARTITIONS=3 KAFKA_CFG_NUM_PARTITIONS=4", 4)]
    [InlineData("KAFKA_CFG_NUM_PARTITIONS=4 ACTORBROKER__TOPICS__NUM_PARTITIONS=5", 5)]
    public void Variables_override_a_mounted_file(string variables, int expected)
    {
        Write("/mnt/shared/config/server.properties", "num.partitions=2");

        Assert.Equal(expected, Load(variables).Options.Topics.NumPartitions);
    }

    [Theory]
    [InlineData("/tmp /etc/kafka/secrets", "/var/lib/actorbroker")]
    [InlineData("/var/lib/kafka", "/var/lib/kafka/data")]
    [InlineData("/bitnami", "/bitnami/kafka/data")]
    [InlineData("/bitnami/kafka/config", "/var/lib/actorbroker")]
    [InlineData("/tmp/kraft-combined-logs", "/tmp/kraft-combined-logs")]
    public void Data_goes_to_the_mounted_volume_unless_the_node_has_data(string mounts, string expected)
    {
        Write("/proc/self/mountinfo", string.Concat($"/ /var/lib/actorbroker {mounts}".Split(' ')
            .Select(static at => $"1 0 8:1 / {at} rw\n")));
        Assert.Equal([files.Root + expected], Load("").Options.Storage.DataDirs);

        Write("/var/lib/actorbroker/meta.properties", "node.id=1");
        Assert.Equal([$"{files.Root}/var/lib/actorbroker"], Load("").Options.Storage.DataDirs);
    }

    [Fact]
    public void A_jaas_file_has_the_users()
    {
        Write("/etc/kafka/jaas.conf", $$"""
            /* user_old="gone"; */ KafkaServer {
              {{Plain}} // the broker's
              username="admin" password="a" user_admin="a;}//" user_bob='b';
            };
            Client { org.apache.zookeeper.server.auth.DigestLoginModule required; };
            """);

        var users = Load(Jaas).Options.Listeners[0].Sasl!.PlainUsers;

        Assert.Equal(["admin", "bob"], users.Keys.Order());
        Assert.Equal(new Secret("a;}//"), users["admin"]);
    }

    [Fact]
    public void A_listeners_variable_precedes_the_jaas_file()
    {
        Write("/etc/kafka/jaas.conf", $"KafkaServer {{ {Plain} user_file=\"f\"; }};");

        var loaded = Load($"{Jaas} KAFKA_LISTENER_NAME_SASL_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG={Plain.Replace(' ', '~')}~user_variable=v;");

        Assert.Equal(["variable"], loaded.Options.Listeners[0].Sasl!.PlainUsers.Keys);
    }

    [Theory]
    [InlineData("KafkaServer { com.example.LdapModule required; };", "com.example.LdapModule cannot be loaded")]
    [InlineData($"KafkaServer {{\n {Plain} user_a=\"hidden\" }};", "line 2: expected a semicolon")]
    [InlineData($"KafkaServer {{ {Plain} user_a=\"hidden; }};", "expected a closing quote")]
    [InlineData($"KafkaClient {{ {Plain} user_a=\"hidden\"; }};", "PLAIN is enabled but has no users")]
    public void A_jaas_file_that_cannot_be_honoured_stops_the_start(string text, string expected)
    {
        Write("/etc/kafka/jaas.conf", text);

        Assert.Contains(expected, Error(Jaas));
        Assert.DoesNotContain("hidden", Error(Jaas));
    }

    [Fact]
    public void Secret_files_are_read()
    {
        Write("/etc/kafka/secrets/credentials", "pass word\n");
        Write("/etc/kafka/scram-users", "SCRAM-SHA-256=[name=ann,password=a=1]\nSCRAM-SHA-512=[name=ann,password=\"a=1\"]\n");

        var options = Load("KAFKA_LISTENERS=SSL://:9093 KAFKA_SSL_KEYSTORE_FILENAME=k.p12 KAFKA_SSL_KEYSTORE_CREDENTIALS=credentials")
            .Options;

        Assert.Equal($"{files.Root}/etc/kafka/secrets/k.p12", options.Listeners[0].Tls!.KeyStore.Location);
        Assert.Equal("pass word", options.Listeners[0].Tls!.KeyStore.Password);
        Assert.Equal([KeyValuePair.Create("ann", new Secret("a=1"))], options.FirstUsers);
    }

    [Fact]
    public void Bitnamis_users_and_certificates_apply_with_its_default_of_client_certificates()
    {
        Array.ForEach(["keystore.key", "keystore.pem", "truststore.pem"], name => Write($"/bitnami/kafka/config/certs/kafka.{name}", "x"));
        Write("/run/secrets/passwords", "a,b\n");

        var options = Load("KAFKA_CFG_LISTENERS=SSL://:9093,SASL_SSL://:9094 KAFKA_TLS_TYPE=PEM KAFKA_CLIENT_USERS=ann,bob "
            + "KAFKA_CLIENT_PASSWORDS_FILE=/run/secrets/passwords KAFKA_TLS_SASL_SSL_CLIENT_AUTH=requested").Options;

        Assert.Equal(
            [ClientAuthentication.Required, ClientAuthentication.Requested], options.Listeners
                .Select(static one => one.Tls!.ClientAuthentication));
        Assert.EndsWith("certs/kafka.keystore.key", options.Listeners[0].Tls!.KeyStore.Key);
        Assert.Equal(new Secret("b"), options.Listeners[1].Sasl!.PlainUsers["bob"]);
        Assert.Equal(["ann", "bob"], options.FirstUsers.Keys.Order());
    }

    [Theory]
    [InlineData("KAFKA_AUTHORIZER_CLASS_NAME=com.example.Ranger", "KAFKA_AUTHORIZER_CLASS_NAME")]
    [InlineData("KAFKA_SUPER_USER=User:admin", "did you mean super.users?")]
    [InlineData("KAFKA_CFG_PRINCIPAL_BUILDER_CLASS=com.example.Builder", "KAFKA_CFG_PRINCIPAL_BUILDER_CLASS")]
    [InlineData("KAFKA_OPTS=-Djavax.net.ssl.keyStorePassword=hidden", "-Djavax.net.ssl.keyStorePassword has no effect")]
    [InlineData("KAFKA_SSL_KEY_CREDENTIALS=missing", "failed to read /etc/kafka/secrets/missing")]
    [InlineData("KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092", "PLAIN is enabled but has no users")]
    [InlineData("KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092 KAFKA_CLIENT_USERS=a,b KAFKA_CLIENT_PASSWORDS=hidden", "2 users")]
    [InlineData("KAFKA_ZOOKEEPER_CONNECT=zk:2181 KAFKA_BROKER_ID=2", "Set KAFKA_CONTROLLER_QUORUM_VOTERS")]
    [InlineData("KAFKA_ZOOKEEPER_CONNECT=zk:2181 KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3", "Set KAFKA_CONTROLLER_QUORUM_VOTERS")]
    [InlineData("SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS=kafka:9092", "runs inside every broker")]
    [InlineData("CONNECT_BOOTSTRAP_SERVERS=kafka:9092 KAFKA_HEAP_OPTS=-Xmx1g KAFKA_JMX_PORT=1", "runs inside every broker")]
    [InlineData("KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=192.0.2.1:9093", "would form its own cluster")]
    [InlineData("KAFKA_REST_BOOTSTRAP_SERVERS=kafka:9092", "runs inside every broker")]
    [InlineData("KAFKA_NODE_ID=1 SCHEMA_REGISTRY_HOST_NAME=r SCHEMA_REGISTRY_AUTHENTICATION_METHOD=BASIC", "cannot be applied")]
    [InlineData("KAFKA_NODE_ID=1 CONNECT_LISTENERS=https://0.0.0.0:8083", "For HTTPS")]
    public void What_would_be_unsafe_to_ignore_stops_the_start(string variables, string expected)
    {
        Assert.Contains(expected, Error(variables));
        Assert.DoesNotContain("hidden", Error(variables));
    }

    [Theory]
    [InlineData("KAFKA_OPTS=-Dzookeeper.password=\"two~words\"", "-Dzookeeper.password has no effect")]
    [InlineData("KAFKA_HEAP_OPTS=-Xmx1G", "KAFKA_HEAP_OPTS: the image has no JVM")]
    [InlineData("KAFKA_ZOOKEEPER_CONNECT=zk:2181", "runs standalone")]
    [InlineData("KAFKA_CLIENT_USERS=a KAFKA_CLIENT_PASSWORDS=b", "no listener uses SASL")]
    [InlineData("KAFKA_NUM_PARTITION=2", "did you mean num.partitions?")]
    [InlineData("KAFKA_NODE_ID=1 CONNECT_GROUP_ID=g CONNECT_PLUGIN_PATH=/usr/share/java", "Java plug-ins cannot be loaded")]
    public void What_has_no_effect_gets_a_warning(string variables, string expected) =>
        Assert.Contains(expected, Assert.Single(Load(variables).Warnings));

    [Theory]
    [InlineData("7@kafka:9093", "PLAINTEXT", "", true, 1)]
    [InlineData("7@kafka:9093,8@b:9093", "PLAINTEXT", "", true, 2)]
    [InlineData("7@kafka:9093,8@b:9093,9@c:9093", "PLAINTEXT", "", true, 3)]
    [InlineData("7@kafka:9093", "SASL_PLAINTEXT", "", false, 1)]
    [InlineData("7@kafka:9093", "SASL_PLAINTEXT", "ACTORBROKER__CLUSTER__COOKIE=secret", true, 1)]
    public void A_cluster_gets_the_profile_and_never_an_open_port_instead_of_sasl(
        string voters, string protocol, string more, bool isClustered, int offsetReplicas)
    {
        Write("/etc/actorbroker/cluster.conf", File.ReadAllText(Path.Combine(Checkout.Root, "hocon", "cluster.conf")));

        var options = Load($"{Kraft} KAFKA_CONTROLLER_QUORUM_VOTERS={voters} KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=APPS:{protocol} {more}")
            .Options;

        Assert.Equal((isClustered, offsetReplicas), (options.Cluster.IsClustered, options.Groups.OffsetsTopicReplicationFactor));
    }

    [Fact]
    public void A_mounted_file_that_cannot_be_read_stops_the_start()
    {
        // Docker mounts a directory in place of a missing file. Like a missing permission, it denies access.
        Directory.CreateDirectory($"{files.Root}/mnt/shared/config/server.properties");

        Assert.Contains("the container's user", Error(""));
    }

    [Fact]
    public void Common_values_of_older_files_apply_and_open_no_port()
    {
        var options = Load("KAFKA_BROKER_ID=-1 KAFKA_AUTHORIZER_CLASS_NAME=kafka.security.authorizer.AclAuthorizer KAFKA_REST_ENABLE=false "
            + "KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092 KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=127.0.0.1:9093")
            .Options;

        Assert.Equal((1, true, 9092), (options.Node.Id.Value, options.Authorizer.Enabled, options.Listeners[0].Port));
        Assert.Equal((null, false), (options.Rest.Listener, options.Console.AllowRemoteAnonymous));
    }

    [Fact]
    public void The_services_variables_open_their_ports_but_not_the_console()
    {
        var options = Load("KAFKA_NODE_ID=1 SCHEMA_REGISTRY_LISTENERS=http://registry:8085 SCHEMA_REGISTRY_HOST_NAME=registry.internal "
            + "CONNECT_GROUP_ID=workers CONNECT_KEY_CONVERTER=StringConverter CONNECT_VALUE_CONVERTER_SCHEMAS_ENABLE=false "
            + "CONNECT_OFFSET_FLUSH_INTERVAL_MS=500 KAFKA_REST_HOST_NAME=rest").Options;

        Assert.Equal(
            ["0.0.0.0:8085", "0.0.0.0:8083", "0.0.0.0:8082", "127.0.0.1:8080"],
            new[] { options.Registry.Listener, options.Connect.Listener, options.Rest.Listener, options.Console.Listener }
                .Select(static address => $"{address}"));
        Assert.Equal(["registry.internal", "rest"], options.Console.Hosts);
        Assert.Equal(("workers", 500), (options.Connect.GroupId, options.Connect.OffsetFlushIntervalMs));
        Assert.Equal("false", options.Connect.Defaults["value.converter.schemas.enable"]);
    }

    [Fact]
    public void Bitnamis_generated_jaas_file_need_not_exist()
    {
        var options = Load("KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092 KAFKA_CLIENT_USERS=shop KAFKA_CLIENT_PASSWORDS=pw "
            + "KAFKA_OPTS=-Djava.security.auth.login.config=/opt/bitnami/kafka/config/kafka_jaas.conf").Options;

        Assert.Equal(new Secret("pw"), options.Listeners[0].Sasl!.PlainUsers["shop"]);
    }

    /// <param name="variables">Assignments between spaces. A tilde stands for a space in a value.</param>
    private LoadedOptions Load(string variables)
    {
        var environment = new Dictionary<string, string> { ["ACTORBROKER_IMAGE"] = "true" };
        foreach (var parts in variables.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static one => one.Split('=', 2)))
        {
            environment[parts[0]] = parts[1].Replace('~', ' ');
        }

        return OptionsLoader.Load(new() { Environment = environment, ImageRoot = files.Root });
    }

    private string Error(string variables) => Assert.Throws<OptionsException>(() => Load(variables)).Message;

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(files.Root + path)!);
        File.WriteAllText(files.Root + path, text);
    }
}
