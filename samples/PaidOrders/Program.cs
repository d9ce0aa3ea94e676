// Joins each order with the payments made within 15 minutes of it, and serves each customer's hourly revenue over HTTP.
using ActorBroker.Streams;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddStreams(builder.Configuration.GetSection("Streams"), topology =>
{
    // Both topics have the order id as their key, and JSON values.
    var orders = topology.Stream<string, Order>("orders");
    var payments = topology.Stream<string, Payment>("payments");
    var grace = TimeSpan.FromMinutes(5);

    orders
        .Join(payments, (order, payment) => new Sale(order.Customer, payment.Amount), JoinWindows.Within(TimeSpan.FromMinutes(15), grace))
        .GroupBy((_, sale) => sale.Customer, "by-customer")
        .WindowedBy(TimeWindows.Tumbling(TimeSpan.FromHours(1), grace))
        .Aggregate(() => 0m, (_, sale, total) => total + sale.Amount, new(Name: "revenue") { Retention = TimeSpan.FromDays(7) });
});
builder.Services.Configure<StreamsOptions>(options => options.Stores = new RocksDbStoreEngine());
builder.Services.AddHealthChecks().AddStreams();

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapStreamQueries();
app.MapGet("/topology", (StreamsApplication streams) => streams.Topology.ToMermaid());
app.Run();

record Order(string Customer);

record Payment(decimal Amount);

record Sale(string Customer, decimal Amount);
