// Frameworks of .NET that speak to Kafka, each with a cluster of ActorBroker.Testing in this process: WolverineFx.Kafka, Streamiz.Kafka.Net, and Confluent.Kafka by itself.
using static Checks;

await RunAsync("Wolverine sends and receives", Messaging.SendAndReceiveAsync);
await RunAsync("Wolverine retries, then a dead letter", Messaging.RetryAndGiveUpAsync);
await RunAsync("Streamiz joins, counts in windows, keeps state", Clicks.RunAsync);
await RunAsync("Confluent.Kafka transactions, some aborted", Transfers.TransactionsAsync);
await RunAsync("Confluent.Kafka groups, classic and new", Transfers.GroupsAsync);
