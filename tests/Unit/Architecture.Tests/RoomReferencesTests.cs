using System.Xml.Linq;

namespace Architecture.Tests;

/// <summary>The dependency table of docs/internals/architecture.md, checked against the project files.</summary>
public sealed class RoomReferencesTests
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Hocon"] = [],
        ["Model"] = [],
        ["Platform"] = ["Model"],
        ["Records"] = ["Model"],
        ["Protocol"] = ["Model"],
        ["Storage"] = ["Platform", "Model", "Records"],
        ["Replication"] = ["Model"],
        ["Network"] = ["Platform", "Model"],
        ["Links"] = ["Platform", "Model", "Network", "Replication"],
        ["Metadata"] = ["Model"],
        ["Coordination"] = ["Model"],
        ["InternalTopics"] = ["Model", "Records", "Protocol", "Storage", "Metadata", "Coordination"],
        ["Migration"] = ["Model", "Records", "Protocol", "Storage", "Metadata", "InternalTopics"],
        ["Backup"] = ["Model", "Records", "Protocol", "Storage", "Client"],
        ["Backup.Remote"] =
            ["ObjectStorage", "Model", "Records", "Protocol", "Storage", "Client", "Metadata", "Backup", "Tiering", "Services.Runtime"],
        ["Engine"] = ["Platform", "Model", "Network", "Links", "Akka"],
        ["Membership"] = ["Model", "Engine", "Akka"],
        ["Controllers"] = ["Model", "Records", "Protocol", "Storage", "Metadata", "InternalTopics", "Engine", "Akka"],
        ["Replicas"] = ["Platform", "Model", "Links", "Records", "Storage", "Replication", "Metadata", "Engine", "Akka"],
        ["Mirroring"] = ["Model", "Records", "Protocol", "Storage", "Metadata", "Replicas", "Client", "Akka"],
        ["Coordinators"] =
            ["Platform", "Model", "Records", "Protocol", "Metadata", "Coordination", "InternalTopics", "Engine", "Replicas", "Akka"],
        ["Schemas"] = ["Model"],
        ["Tiering"] = ["ObjectStorage", "Model", "Records", "Storage", "Metadata", "Replicas", "Akka"],
        ["Columns"] = [],
        ["DataFiles"] = ["Columns", "Model"],
        ["ObjectStorage"] = ["Model", "Network", "Records"],
        ["S3"] = ["Model", "Network", "ObjectStorage"],
        ["Tiering.S3"] = ["Model", "Network", "S3", "ObjectStorage"],
        ["AzureBlob"] = ["Model", "Network", "ObjectStorage"],
        ["Sasl"] = ["Model"],
        ["Server"] = ["Platform", "Network", "Sasl", "Model", "Records", "Protocol", "Metadata", "Coordination", "Engine", "Replicas", "Coordinators", "Akka"],
        ["Client"] = ["Model", "Network", "Sasl", "Records", "Protocol"],
        ["Client.Hosting"] = ["Client", "Model", "Protocol", "Records"],
        ["Client.Serdes"] = ["Client", "Model", "Network", "Records", "Schemas"],
        ["Streams"] = ["Client", "Model", "Records", "Protocol"],
        ["Streams.RocksDb"] = ["Streams", "Records"],
        ["Streams.Serdes"] = ["Streams", "Client", "Client.Serdes", "Records"],
        ["Client.Outbox"] = ["Client.Hosting", "Client", "Model", "Protocol", "Records"],
        ["Streams.Hosting"] = ["Streams", "Client", "Model"],
        ["Services.Runtime"] = ["Platform", "Network", "Schemas", "Client", "Client.Serdes", "Model", "Records", "Protocol"],
        ["Http"] = ["Services.Runtime", "Client", "Model", "Protocol"],
        ["Queues"] = ["Services.Runtime", "Client", "Model", "Records", "Protocol"],
        ["Amqp"] = ["Queues", "Services.Runtime", "Client", "Model"],
        ["Stomp"] = ["Amqp", "Queues", "Services.Runtime", "Client", "Model"],
        ["Azure"] = ["Amqp", "Queues", "Services.Runtime", "Client", "Model", "Records", "Protocol"],
        ["Azure.Administration"] = ["Azure", "Queues", "Services.Runtime", "Http", "Client", "Model", "Protocol"],
        ["Mqtt"] = ["Services.Runtime", "Client", "Model", "Records", "Protocol"],
        ["Amqp.Management"] = ["Azure.Administration", "Queues", "Services.Runtime", "Http", "Client", "Sasl", "Model", "Records",
            "Protocol"],
        ["Rest"] = ["Services.Runtime", "Http", "Schemas", "Client", "Client.Serdes", "Model", "Records", "Protocol"],
        ["SchemaRegistry"] = ["Services.Runtime", "Http", "Schemas", "Client", "Model", "Records", "Protocol"],
        ["Connect.Abstractions"] = ["Model", "Network"],
        ["Connect.Data"] = ["Connect.Abstractions", "Model"],
        ["Connect.Serdes"] = ["Connect.Abstractions", "Connect.Data", "Schemas", "Client.Serdes", "Client", "Model", "Network", "Records"],
        ["Connectors.Files"] = ["Connect.Abstractions", "Connect.Data", "Columns", "DataFiles"],
        ["Connectors.Postgres"] = ["Connect.Abstractions", "Connect.Data", "Connectors.Debezium", "Model"],
        ["Connectors.Debezium"] = ["Connect.Abstractions", "Connect.Data", "Model", "Platform"],
        ["Connectors.MySql"] = ["Connect.Abstractions", "Connect.Data", "Connectors.Debezium", "Model", "Network"],
        ["Connectors.MongoDb"] = ["Connect.Abstractions", "Connect.Data", "Connectors.Debezium", "Model", "Network"],
        ["Connectors.Iceberg"] =
            ["Connect.Abstractions", "Connect.Data", "Connect.Serdes", "Connectors.MongoDb",
                "Schemas", "Model", "Network", "Records", "S3",
            "ObjectStorage", "AzureBlob"],
        ["Connectors.Datagen"] = ["Connect.Abstractions", "Connect.Data", "Connect.Serdes", "Schemas", "Model"],
        ["Connectors.Jdbc"] = ["Model", "Connect.Abstractions", "Connect.Data"],
        ["Connectors.Queues"] = ["Connect.Abstractions", "Connect.Data"],
        ["Connectors.Storage"] = ["Connect.Abstractions", "Connect.Data", "Connect.Serdes", "Schemas", "Model", "Network", "S3",
            "ObjectStorage", "AzureBlob"],
        ["Connectors.Http"] = ["Connect.Abstractions", "Connect.Data", "Model", "Network"],
        ["Connect"] =
        [
            "Platform", "Services.Runtime", "Connect.Abstractions", "Connect.Data", "Connect.Serdes", "Connectors.Files", "Connectors.Http",
            "Http", "Network", "Schemas", "Client", "Client.Serdes", "Model", "Records", "Protocol",
        ],
        ["Sql.Abstractions"] = [],
        ["Sql.Language"] = ["Sql.Abstractions", "Connect.Abstractions", "Connect.Data"],
        ["Sql.Engine"] =
        [
            "Columns", "Sql.Language", "Connect.Abstractions", "Connect.Data", "Connect.Serdes",
            "Streams", "Schemas", "Client", "Client.Serdes", "Model", "Records", "Protocol",
        ],
        ["Sql.Analytics"] = ["Columns", "Sql.Language", "Sql.Engine", "Streams", "Client", "Client.Serdes", "Model"],
        ["Sql"] =
        [
            "Sql.Abstractions",
            "Services.Runtime", "Sql.Language", "Sql.Engine", "Http", "Connect", "Connect.Abstractions", "Connect.Data", "Connect.Serdes",
            "Streams", "Schemas", "Client", "Client.Serdes", "Model", "Records", "Protocol",
        ],
        ["Services"] = ["Services.Runtime", "Queues", "Amqp", "Azure", "Azure.Administration", "Amqp.Management", "Mqtt", "Stomp", "Sql",
            "Backup.Remote", "Engine", "Akka",
            "Connect", "SchemaRegistry", "Schemas", "Http", "Console", "Rest", "Node", "Server", "Metadata", "Network", "Client",
            "Client.Serdes", "Model", "Records", "Platform"],
        ["Console"] =
            ["Columns", "DataFiles", "Platform", "Services.Runtime", "Network", "Http", "Balancing", "Metadata", "Schemas", "Client",
            "Client.Serdes", "Diagnosis", "Hocon", "Model", "Records", "Protocol"],
        ["Diagnosis"] = ["Platform", "Client", "Model", "Protocol"],
        ["Balancing"] = ["Client", "Metadata", "Model", "Protocol"],
        ["Configuration"] = ["Platform", "Hocon", "Model"],
        ["Monitoring"] = ["Platform", "Model", "Network"],
        ["History"] = ["Model"],
        ["Node"] = ["ObjectStorage", "Platform", "Tiering", "Mirroring", "Monitoring", "History", "Hocon", "Model", "Network", "Links", "Records", "Protocol", "Storage", "Replication", "Metadata", "Coordination", "InternalTopics", "Engine", "Membership", "Controllers", "Replicas", "Coordinators", "Sasl", "Server", "Akka"],
        ["Adapters"] = ["Model", "Network", "Connect.Data", "Monitoring", "Console", "Http", "Services.Runtime"],
        ["Aspire.Hosting"] = ["Model", "Protocol", "Client"],
        ["Testing"] = ["Model", "Network", "Protocol", "Metadata", "Membership", "Engine", "Storage", "Server", "Configuration", "Node", "Client", "Services", "Akka"],
        ["Testing.Xunit"] = ["Testing"],
        ["Testing.Xunit3"] = ["Testing"],
        [""] = ["Adapters", "Amqp", "Services.Runtime", "Columns", "DataFiles",
            "Platform", "Backup", "Backup.Remote", "Balancing", "Tiering.S3", "AzureBlob", "Hocon", "Sql", "Sql.Engine", "Sql.Language", "Streams",
            "Streams.RocksDb", "Connect", "Connectors.Postgres", "Connectors.Jdbc", "Connectors.Queues", "Connectors.Storage",
            "Connectors.Debezium", "Connectors.MySql", "Connectors.MongoDb", "Connectors.Iceberg", "Connectors.Datagen", "Sql.Analytics",
            "Connect.Abstractions", "Connect.Data", "Connect.Serdes", "Connectors.Files", "Connectors.Http",
            "Client.Serdes", "Schemas", "Configuration", "Migration", "Node", "Network", "Client", "Services", "Diagnosis", "Model", "Records", "Protocol", "Storage", "Metadata", "Server"],
    };

    public static TheoryData<string> Rooms => new(Allowed.Keys);

    [Theory]
    [MemberData(nameof(Rooms))]
    public void A_room_references_only_the_rooms_below_it(string room)
    {
        var references = References(room);

        Assert.Empty(references.Except(Allowed[room]));
    }

    [Fact]
    public void Every_broker_project_is_in_the_table()
    {
        var projects = SourceFile.ProjectFolders.Keys;

        Assert.Equal(Allowed.Keys.Select(ProjectName).Order(), projects.Order());
    }

    [Fact]
    public void No_file_of_ours_declares_a_namespace_of_akkas()
    {
        var files = Directory.GetFiles(Path.Combine(Checkout.Root, "src"), "*.cs", SearchOption.AllDirectories);

        Assert.All(files, file => Assert.DoesNotContain(File.ReadLines(file), static line => line.StartsWith("namespace Akka", StringComparison.Ordinal)));
    }

    /// <summary>Each layer refuses with errors of its own; <c>ErrorCodes</c> at the edge turns them into Kafka's codes.</summary>
    [Theory]
    [InlineData("Metadata")]
    [InlineData("Controllers")]
    [InlineData("Storage")]
    [InlineData("Replicas")]
    [InlineData("Coordination")]
    [InlineData("Coordinators")]
    public void Only_the_edge_knows_error_codes_of_Kafka(string room)
    {
        var files = Directory.GetFiles(SourceFile.ProjectFolders[ProjectName(room)], "*.cs", SearchOption.AllDirectories);

        Assert.All(files, static file => Assert.DoesNotContain("ErrorCode", File.ReadAllText(file), StringComparison.Ordinal));
    }

    private static string ProjectName(string room) => room == "" ? "ActorBroker" : "ActorBroker." + room;

    private static List<string> References(string room)
    {
        var name = ProjectName(room);
        var project = XDocument.Load(Path.Combine(SourceFile.ProjectFolders[name], name + ".csproj"));
        var rooms = project.Descendants("ProjectReference")
            .Where(reference => reference.Attribute("ReferenceOutputAssembly")?.Value != "false")
            .Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value.Replace('\\', '/')))
            .Select(reference => reference.StartsWith("ActorBroker.") ? reference["ActorBroker.".Length..] : reference);
        var akka = project.Descendants("PackageReference").Where(package => package.Attribute("Include")!.Value.Split('.')[0] == "Akka").Select(_ => "Akka");
        return [.. rooms.Concat(akka).Distinct()];
    }
}
