package jobstore

var DecodeSaid = decodeSaid
