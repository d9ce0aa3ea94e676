using System.Text;
using System.Text.Json;
using ActorBroker.Client.Hosting;
using Microsoft.EntityFrameworkCore;

namespace Outbox;

public sealed class ShippingHandler(ShopContext db) : IRecordHandler<JsonElement>
{
    public async Task HandleAsync(ConsumedRecord<JsonElement> record, CancellationToken cancellation)
    {
        // The topic has all events of an order, and the header gives each one's type.
        var type = record.Raw.Headers.FirstOrDefault(header => header.Key == "eventType").Value;
        if (type is not { } name || Encoding.UTF8.GetString(name.Span) != nameof(OrderPlaced))
        {
            return;
        }

        // An event can arrive twice.
        var placed = record.Value.Deserialize<OrderPlaced>(JsonSerializerOptions.Web)!;
        if (!await db.Shipments.AnyAsync(shipment => shipment.OrderId == placed.OrderId, cancellation))
        {
            db.Shipments.Add(new(placed.OrderId, placed.Item));
            await db.SaveChangesAsync(cancellation);
        }
    }
}
