package launcher

var Reserve = reserve
